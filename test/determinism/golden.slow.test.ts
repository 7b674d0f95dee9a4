import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { invariants } from "../../sim/cache/invariants/index.ts";
import type { Plan } from "../../sim/engine/contract/plan.ts";
import { planGiven } from "../../sim/engine/registry/given-plan.ts";
import { systems } from "../../sim/cache/index.ts";
import { replay } from "../../sim/engine/trace/replay.ts";
import { isFull } from "../support/depth.ts";

const here = (path: string) => fileURLToPath(new URL(path, import.meta.url));
const golden: Record<string, string> = JSON.parse(readFileSync(here("golden-hashes.json"), "utf8"));
const files = readdirSync(here("plans")).toSorted();

function replayFile(file: string) {
  const plan = planGiven(JSON.parse(readFileSync(here(`plans/${file}`), "utf8")) as Plan);
  const system = systems.find(({ name }) => name === plan.system);
  if (system === undefined) throw new Error(`${file} names the unknown system "${plan.system}"`);
  return replay(plan, { system, invariants });
}

// A hash that changed means that some run behaves differently. If that was the purpose of a change, write the
// hashes anew with `npm run golden` and give the reason in the commit. CI compares them on every supported
// Node.
describe("the saved reference plans for determinism", () => {
  test("each have a recorded trace hash", () => {
    expect(Object.keys(golden)).toEqual(files);
    expect(files.length).toBeGreaterThanOrEqual(12);
  });

  test.each(files)("%s reproduces its recorded trace hash", async (file) => {
    expect((await replayFile(file)).traceHash).toBe(golden[file]);
  });

  const ofServices = JSON.parse(readFileSync(here("service-hashes.json"), "utf8"))[process.versions.node];
  // Only some versions of Node.js have recorded hashes. `.ci/run versions` downloads them all.
  test.runIf(ofServices !== undefined)(
    "of a service keep the hash that covers the texts of its problems",
    () => {
      const file = "power-loss-notes.plan.json";
      const printed = execFileSync(process.execPath, [
        here("print-hashes.js"),
        here(`service-plans/${file}`),
      ]);
      expect(JSON.parse(String(printed))).toEqual({ [file]: ofServices[file] });
    },
  );

  test("compareHashes lists each plan whose hash differs, is missing or is new", async () => {
    const { compareHashes } = (await import(
      new URL("../../.ci/compare-hashes.js", import.meta.url).href
    )) as {
      compareHashes: (where: string, golden: object, printed: object) => string[];
    };
    expect(compareHashes("v24.0.0", golden, { ...golden })).toEqual([]);
    expect(
      compareHashes("v24.0.0", { same: "1", other: "2", missing: "3" }, { same: "1", other: "4", new: "5" }),
    ).toEqual([
      "v24.0.0: other: 4, expected 2",
      "v24.0.0: missing: no hash, expected 3",
      "v24.0.0: new: 5, expected none",
    ]);
  });

  test.runIf(isFull)("keep their hashes when replayed again in reverse order", async () => {
    const some = files.toReversed().filter((_file, index) => index % 3 === 0);
    for (const file of some) expect((await replayFile(file)).traceHash).toBe(golden[file]);
  });
});
