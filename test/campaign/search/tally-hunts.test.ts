import { describe, expect, test } from "vitest";
import { bugs } from "../../../scenarios/bugs/index.ts";
import type { Hunt } from "../../../sim/cache/bugs/hunt.ts";
import { type BugReport, huntAll, rangeOf } from "../../../sim/cache/bugs/hunt-all.ts";
import { isFound, spreadOf, tallyHunts } from "../../../sim/cache/bugs/tally-hunts.ts";
import { loadedBugScenario } from "../../support/bug-scenario.ts";

const [bug] = bugs;
if (bug === undefined) throw new Error("the bank is empty");

function found(seedsRun: number, broken: readonly string[] = ["linearizable"]): Hunt {
  const detection = { seed: seedsRun, broken, operations: 10 * seedsRun, faults: 2 };
  const seeds = { first: 1, last: 9 };
  return { seeds, seedsRun, elapsedMs: 100 * seedsRun, detection, falseAlarms: [], isComplete: true };
}

const notFound: Hunt = { ...found(9), detection: null };

describe("a tally of searches for a planted bug", () => {
  test("gives the median and 90th percentile by nearest rank", () => {
    expect(spreadOf([5, 1, 3])).toEqual({ median: 3, p90: 5 });
    expect(spreadOf([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])).toEqual({ median: 5, p90: 9 });
  });

  test("counts an unsuccessful search as infinitely many seeds", () => {
    const tally = tallyHunts({ bug, hunts: [found(1), notFound, found(3)] });
    expect(tally).toMatchObject({ ranges: 3, found: 2, seeds: { median: 3, p90: Number.POSITIVE_INFINITY } });
    expect(isFound(tally)).toBe(false);
  });

  test("counts detections by an unexpected invariant separately", () => {
    const tally = tallyHunts({ bug, hunts: [found(1), found(2, ["regular"])] });
    expect(tally.unexpected).toBe(1);
    expect(tally.brokenBy).toEqual([
      ["linearizable", 1],
      ["regular", 1],
    ]);
    expect(isFound(tally)).toBe(true);
  });

  test("does not count the bug as found if there was a false alarm", () => {
    const falseAlarms = [{ seed: 1, broken: ["regular"], operations: 1, faults: 0 }];
    expect(isFound(tallyHunts({ bug, hunts: [{ ...found(1), falseAlarms }] }))).toBe(false);
  });
});

describe("searching for all planted bugs", () => {
  const scenarioOf = loadedBugScenario;
  const some = bugs.slice(0, 3);

  test("reports bugs in the given order, whichever search ends first", async () => {
    const reported: string[] = [];
    const waiting: (() => void)[] = [];
    const hunters = {
      workerCount: 4,
      hunt: () => new Promise<Hunt>((resolve) => waiting.push(() => resolve(found(1)))),
      stop() {},
      close: async () => {},
    };
    const all = huntAll({
      bugs: some,
      scenarioOf,
      ranges: 2,
      seedsMax: 9,
      hunters,
      onBug: ({ bug: { name } }) => reported.push(name),
    });
    for (let last = waiting.pop(); last !== undefined; last = waiting.pop()) {
      last();
      await new Promise((resolve) => setImmediate(resolve));
    }
    const reports = await all;
    expect(reported).toEqual(some.map(({ name }) => name));
    expect(reports.map(({ hunts }) => hunts.length)).toEqual([2, 2, 2]);
  });

  test("returns only the completed searches when it is aborted", async () => {
    const controller = new AbortController();
    const seen: BugReport[] = [];
    let stops = 0;
    const reports = await huntAll({
      bugs: some,
      scenarioOf,
      ranges: 2,
      seedsMax: 9,
      hunters: {
        workerCount: 1,
        async hunt() {
          if (seen.length === 1) controller.abort();
          return { ...found(1), isComplete: !controller.signal.aborted };
        },
        stop: () => void stops++,
        close: async () => {},
      },
      signal: controller.signal,
      onBug: (report) => seen.push(report),
    });
    expect(stops).toBe(1);
    expect(reports.map(({ hunts }) => hunts.length)).toEqual([2, 0, 0]);
  });

  test("uses seed ranges that do not overlap", () => {
    expect(rangeOf(0, 2000)).toEqual({ first: 1, last: 2000 });
    expect(rangeOf(1, 1_000_000).first).toBeGreaterThan(rangeOf(0, 1_000_000).last);
  });
});
