import { expect, test } from "vitest";
import { knownNames, registry } from "../../../../sim/cli/known.ts";
import { recoveryUsIn } from "../../../../sim/engine/check/measures/time-to-recover.ts";
import { createDraw } from "../../../../sim/engine/kernel/draw.ts";
import { parseScenario } from "../../../../sim/engine/plan/load/parse-scenario.ts";
import { runCell } from "../../../../sim/experiments/study/cell.ts";
import { defined } from "../../../support/defined.ts";

const STALL = [{ kind: "origin-outage", queries: "hang", at: "2s", lasts: "4s" }];
const SPIKE = [{ rate: 5 }, { at: "2s", rate: 30 }, { at: "3s", rate: 5 }];

/** By default, five reads a second go to an origin that serves ten. */
async function secondsToRecover(
  { workload, application, ...fields }: Record<string, object>,
  measure = "time-to-recover",
): Promise<number> {
  const { scenario, problems } = parseScenario(
    {
      name: "s",
      story: "Why.",
      swarm: false,
      detours: { share: 0 },
      cluster: { machines: 1 },
      origin: { concurrency: 1, serviceTime: "100ms" },
      application: { reads: "direct", timeout: "500ms", ...application },
      workload: { clients: 1, rate: 5, arrivals: "even", keys: 10, mix: { get: 1 }, ...workload },
      phases: { safety: "20s", settle: "4s" },
      ...fields,
    },
    "s.yaml",
    knownNames,
  );
  expect(problems).toEqual([]);
  const { runs } = await runCell(
    {
      kind: "cell",
      scenario: defined(scenario),
      policy: "abd",
      firstSeed: 1,
      lastSeed: 1,
      measures: [measure],
    },
    registry,
  );
  const figure = runs[0]?.figures[0];
  if (figure?.kind !== "value") throw new Error("expected one value for the run");
  return figure.isEndless === true ? Infinity : (figure.value ?? Number.NaN) / 1000;
}

test("a backlog of 20 queries from a spike drains at five a second, unless clients retry", async () => {
  expect(await secondsToRecover({ workload: { rate: SPIKE } })).toBeCloseTo(4, 0);
  expect(await secondsToRecover({ workload: { rate: SPIKE }, application: { retries: { count: 2 } } })).toBe(
    Infinity,
  );
});

test("time-to-recover is still measured as 4 s when the request rate rises slightly later in the run", async () => {
  const rate = [{ rate: 5 }, { at: "15s", rate: 6 }];
  expect(await secondsToRecover({ faults: STALL, workload: { rate } })).toBeCloseTo(4, 0);
});

test.each(["time-to-recover", "recovery"])(
  "cache hits do not hide a dead origin from %s",
  async (measure) => {
    const application = { reads: "cache-aside", warm: true, retries: { count: 9 } };
    const workload = { rate: 100, keys: 100, mix: { get: 98, set: 2 } };
    expect(await secondsToRecover({ faults: STALL, application, workload }, measure)).toBe(Infinity);
  },
);

test("a queue that keeps growing is no recovery, although no request has failed yet", async () => {
  const rate = [{ rate: 5 }, { at: "2s", rate: 11 }];
  expect(await secondsToRecover({ workload: { rate }, application: { timeout: "3s" } })).toBe(Infinity);
});

test("recovery time ignores a steady background rate of timeouts, and is infinite under permanent overload", async () => {
  // One query in ten outlasts the timeout: exp(-500 / 217).
  const origin = { concurrency: 200, serviceTime: { kind: "exponential", mean: "217ms" } };
  expect(await secondsToRecover({ faults: STALL, origin, workload: { rate: 30 } })).toBeLessThan(1);
  expect(await secondsToRecover({ faults: STALL, workload: { rate: 20 } })).toBe(Infinity);
});

test("a background failure rate of 10% does not prevent recovery, but a rate of 60% does", () => {
  const endlessCount = (share: number): number =>
    Array.from({ length: 100 }, (_, seed) => {
      const draw = createDraw(seed);
      const observations = Array.from({ length: 400 }, (_each, atUs) => ({
        atUs,
        isBad: draw.at(atUs).uniform("bad") < share,
      }));
      return recoveryUsIn({ fromUs: 0, untilUs: Infinity }, observations, 0.1);
    }).filter((us) => us === Infinity).length;
  expect([endlessCount(0.1), endlessCount(0.6)]).toEqual([0, 100]);
});
