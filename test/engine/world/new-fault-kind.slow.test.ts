import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

const MAIN = fileURLToPath(new URL("../../fixtures/new-fault/main.mjs", import.meta.url));

test("a fault kind that has only its own file and an entry in the index is swept, shrunk and reported", () => {
  const { coverage, message, drawn, shrunk } = JSON.parse(
    execFileSync(process.execPath, [MAIN], { encoding: "utf8" }),
  );
  // The fault is shorter than a call's deadline, so it can only make the call late.
  expect(coverage).toMatchObject({
    covered: 1,
    untried: [{ outcome: "fails" }, { outcome: "loses its response" }],
  });
  expect(message).toContain("FAULT freeze machine n1");
  expect(message).toContain(`{ call: 'set("k") on n1', kind: "freeze", machine: "n1"`);
  expect(drawn).toHaveLength(3);
  expect(shrunk).toMatchObject([{ kind: "freeze" }]);
  expect(shrunk[0].endMs - shrunk[0].startMs).toBeLessThan(400);
});
