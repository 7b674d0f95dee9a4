import { expect, test } from "vitest";
import { scenarioForPolicy, skipReason } from "../../../sim/engine/registry/policy-scenarios.ts";
import { loadedScenario } from "../../support/scenario-files.ts";

const shipped = (name: string) => ({ ...loadedScenario(name), isShipped: true });

test.each([
  ["add-node", { supports: { membershipChanges: false } }, "supports.membershipChanges is false"],
  ["crash-restart", { supports: { diskLoss: false } }, "supports.diskLoss is false"],
  ["bit-rot", { supports: { diskLoss: false } }, "supports.diskLoss is false"],
  ["drifting-clocks", { supports: { clockFaults: false } }, "supports.clockFaults is false"],
  ["power-loss", { durability: ["memory"] }, 'durability lacks "journal"'],
] as const)(
  "the shipped scenario %s is skipped for a policy that declares %j, but a user's copy is not",
  (name, policy, reason) => {
    const scenario = shipped(name);
    expect(skipReason(scenario, policy)).toBe(reason);
    expect(skipReason(scenario, {})).toBeNull();
    expect(skipReason({ ...scenario, isShipped: false }, policy)).toBeNull();
  },
);

test("protocol-crashes drops only the disk loss for a policy that needs its disks", () => {
  const [scenario, policy] = [shipped("protocol-crashes"), { supports: { diskLoss: false } }];
  const { faults } = scenarioForPolicy(scenario, policy);
  expect(scenario.faults.filter((fault) => !faults.includes(fault))).toMatchObject([
    { kind: "crash", disk: "lost" },
  ]);
  expect(skipReason(scenario, policy)).toBeNull();
});

test("the 660-hour scenario over-days scales retryMs so that the timer fires 5,000 times", () => {
  expect(scenarioForPolicy(shipped("over-days"), {}).timing).toMatchObject({ retryMs: 475_200 });
});

test("a policy that needs a journal skips only the scenarios in which nodes without one crash", () => {
  const policy = { durability: ["journal"] } as const;
  expect(skipReason(shipped("partition-heal"), policy)).toBeNull();
  expect(skipReason(shipped("crash-restart"), policy)).toBe('durability lacks "memory"');
});
