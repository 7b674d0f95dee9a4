import { expect, test } from "vitest";
import { planWith } from "../check/measures/measured-run.ts";

const KEYS = 4000;

/** Each key gets a request every 100 s on average. */
function warmOf(application: object, workload: object = {}, fields: object = {}) {
  const plan = planWith("abd", {
    cluster: { machines: 1 },
    origin: {},
    application: { reads: "getOrLoad", warm: true, ...application },
    workload: { rate: "40/s", keys: KEYS, mix: { get: 1 }, ...workload },
    ...fields,
  });
  const { keys = [], remainingMs = [] } = plan.application?.warm ?? {};
  return { keys, remainingMs };
}

test.each([
  ["a TTL", { ttl: "50s" }, { get: 1 }, 50 / 150],
  ["writes", {}, { get: 3, set: 1 }, 3 / 4],
  ["a TTL and writes", { ttl: "200s" }, { get: 1, delete: 1 }, (1 - 1 / Math.E) / (2 - 1 / Math.E)],
  ["a stale period", { ttl: "100s", stale: "100s" }, { get: 1 }, (2 - 1 / Math.E) / 2],
])(
  "with %s, the share of keys that start out cached matches the theoretical steady state",
  (_name, application, mix, share) => {
    expect(Math.abs(warmOf(application, { mix }).keys.length / KEYS - share)).toBeLessThan(0.025);
  },
);

test.each([100, 100_000])(
  "the keys of a pre-warmed cache have remaining TTLs spread evenly over a TTL of %i s",
  (seconds) => {
    const { remainingMs } = warmOf({ ttl: `${seconds}s` });
    expect(remainingMs.filter((ms) => ms < 250 * seconds).length / remainingMs.length).toBeCloseTo(0.25, 1);
  },
);

test("a memory limit keeps the keys that Che's approximation predicts, in the order of their use", () => {
  // Hot keys are read 3 times as often. If half of the cold keys are stored, then 1 - 1/8 of the hot ones
  // are.
  const { keys } = warmOf(
    {},
    { popularity: { kind: "hot", keys: 2000, share: "75%" } },
    { cluster: { machines: 6, replication: 3 }, thresholds: { recordsMax: 1375, stubsMax: 10_000 } },
  );
  const hotCount = (some: string[]): number => some.filter((key) => Number(key.slice(1)) <= 2000).length;
  expect(keys).toHaveLength(2750);
  expect(hotCount(keys)).toBeCloseTo(1750, -2);
  expect(hotCount(keys.slice(-500)) / 500).toBeCloseTo(0.73, 1);
});
