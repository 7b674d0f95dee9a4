import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { cli, emptyFolder } from "../support/cli.ts";

const folder = mkdtempSync(join(tmpdir(), "looking-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const seeded = ["partition-heal", "--policy", "naive", "--seed", "17"];

describe("a replay of a trace", () => {
  test("exits with 1 and names the first differing event if the trace does not match", async () => {
    const cwd = emptyFolder();
    await cli(["replay", ...seeded, "--trace", "t.jsonl.gz", "--export", "jsonl", "t.jsonl"], { cwd });
    const same = await cli(["replay", "t.jsonl", "--log", "none"], { cwd });
    expect(same.stdout).toMatch(/the same trace as in t\.jsonl: 1,456 events/);
    const [header = "", ...lines] = readFileSync(join(cwd, "t.jsonl"), "utf8").trimEnd().split("\n");
    const changed = lines.map((line, at) => (at === 100 ? line.replace(/"timeUs":\d+/, '"timeUs":1') : line));
    const traceHash = createHash("sha256")
      .update(changed.map((line) => `${line}\n`).join(""))
      .digest("hex");
    const other = JSON.stringify({ ...JSON.parse(header), traceHash });
    writeFileSync(join(cwd, "other.jsonl"), `${[other, ...changed].join("\n")}\n`);
    const { code, stdout } = await cli(["replay", "other.jsonl", "--log", "none"], { cwd });
    expect(code).toBe(1);
    expect(stdout).toMatch(/NOT THE SAME TRACE as in other\.jsonl/);
    expect(stdout).toMatch(/event #100 is the first that differs/);
  });
});

describe("replay with invalid flags", () => {
  test.concurrent.each([
    {
      args: ["--around", "99999"],
      message: /--around: there is no event 99999; this trace has events 0 to 1455/,
    },
    { args: ["--state", "n9@5"], message: /there is no machine "n9"; the plan has n1, n2, n3, n4, n5/ },
    { args: ["--state", "n3"], message: /--state "n3": expected a machine and an event, such as n2@1234/ },
    { args: ["--step"], message: /--step needs an interactive terminal/ },
    { args: ["--export", "perfeto", "x"], message: /expected perfetto.*did you mean "perfetto"/ },
    { args: ["--export", "perfetto"], message: /--export perfetto writes a file/ },
  ])("$args: one line, exit code 2, nothing written", async ({ args, message }) => {
    const { code, stderr } = await cli(["replay", ...seeded, ...args], { cwd: folder });
    expect(code).toBe(2);
    expect(stderr).toMatch(message);
    expect(stderr.trim().split("\n")).toHaveLength(1);
    expect(existsSync(join(folder, "x"))).toBe(false);
  });
});
