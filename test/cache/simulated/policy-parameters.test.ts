import { expect, test } from "vitest";
import { parametersOf } from "../../../sim/cache/adapter/cache-settings.ts";
import { policies } from "../../../src/index.ts";

function parameters(policy: string, thresholds: Readonly<Record<string, number>>, replication = 3) {
  const guarantees = policies.find(({ name }) => policy.startsWith(name));
  return parametersOf(
    { policy, thresholds, cluster: { machines: ["n1"], replication } },
    guarantees?.parameters,
  );
}

test("a scenario that lowers the read quorum raises the write quorum", () => {
  expect(parameters("quorum", { read: 1 })).toEqual({ read: 1, write: 3 });
  expect(parameters("quorum", { read: 2 }, 5)).toEqual({ read: 2, write: 4 });
  expect(parameters("quorum", {})).toEqual({});
});

test("derived quorum sizes satisfy R + W > N and 2W > N", () => {
  for (const replication of [1, 2, 3, 4, 5]) {
    for (const wanted of [1, 2, 3]) {
      const { read = 0, write = 0 } = parameters("quorum", { read: wanted }, replication);
      expect(read + write).toBeGreaterThan(replication);
      expect(2 * write).toBeGreaterThan(replication);
      expect(write).toBeLessThanOrEqual(replication);
    }
  }
});

test("a policy's own parameters override the scenario's, and unknown parameters are left out", () => {
  expect(parameters("quorum(write=2)", { read: 1, hedge: 90 })).toEqual({ hedge: 90, write: 2 });
  expect(parameters("abd", { read: 1, hedge: 90 })).toEqual({ hedge: 90 });
  expect(parameters("paxos", { read: 1, hedge: 90 })).toEqual({});
});
