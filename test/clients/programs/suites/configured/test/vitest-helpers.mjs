// The last three fail: "soft" and "counted" as with Vitest itself, and "snapshot" since it is not supported.
import { basename } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { greeting } from "@/greeting";

const status = async () => (await fetch(`${import.meta.env.SERVICE_URL}/none`)).status;
const spy = vi.fn();
let isFinished = false;

test("has its configuration", () => {
  expect([greeting, globalThis.isSetUp, process.env.COLOUR]).toEqual(["hello", true, "red"]);
  expect([import.meta.env.MODE, basename(__dirname)]).toEqual(["test", "test"]);
  spy();
  onTestFinished(() => void (isFinished = true));
});
test("begins afresh", () => expect([spy.mock.calls, isFinished]).toEqual([[], true]));
test("waits", async () => {
  let calls = 0;
  await expect.poll(async () => (++calls < 3 ? 0 : status())).toBe(404);
  await vi.waitFor(() => expect(++calls).toBe(6));
});
test("stubs", () => {
  vi.stubEnv("COLOUR", "blue");
  expect(process.env.COLOUR).toBe("blue");
  vi.unstubAllEnvs();
  vi.useRealTimers();
  expect(process.env.COLOUR).toBe("red");
});
describe.each`
  a    | b
  ${1} | ${2}
`("$a", ({ a, b }) => {
  test.for([[a, b]])("for", (row, context) => context.expect(row).toEqual([1, 2]));
});
test("soft", () => expect.soft(1).toBe(2));
test("counted", () => expect.hasAssertions());
test("snapshot", () => expect(1).toMatchInlineSnapshot("1"));
