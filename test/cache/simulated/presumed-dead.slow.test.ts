import { expect, test } from "vitest";
import { cachePlan, replayCache } from "../../support/cache-plan.ts";

test("the progress check stops no second machine while a running one is presumed dead", async () => {
  // Damaged connections stall the first start, so n1 and n2 give up on n3, which has started.
  const plan = cachePlan({
    seed: 1_030_842_700,
    cluster: { machines: ["n1", "n2", "n3"], replication: 3, transport: "connections" },
    network: { latency: { kind: "lognormal", medianMs: 0.5, p99Ms: 20 }, loss: 0, duplicate: 0, reorder: 0 },
    cpu: { operationUs: 0, messageUs: 200, kilobyteUs: 0, syncUs: 10 },
    clients: [],
    deadlineMs: 3000,
    faults: [
      { kind: "corrupt", startMs: 10, endMs: 102, share: 1 },
      // This fault never meets its step. The progress check then chooses it as the one to keep.
      {
        kind: "half-open",
        startMs: 102,
        endMs: 103,
        machine: "n2",
        when: { machine: "n2", sends: ["store"], number: 3, lastsMs: 0 },
      },
    ],
    forgettingMax: 1,
    phases: { healMs: 103, settleMs: 2103, endMs: 5303 },
    progress: { limitMs: 60_000, keepMs: 0 },
    clockSkewMs: 1000,
    invariants: ["operations-end"],
    rules: ["seeded-randomness"],
    choices: {
      "name/n1/delay n1@1/boot 0": 0.3,
      "net/n2>n1/delay n2@1/boot 0": 0.89,
      "net/n1>n2/delay n1@1/boot 2": 0.94,
      "net/n2>n1/delay n2@1/boot 2": 0.88,
      "net/n1>n2/delay n2@1/boot 1": 0.8,
    },
    otherChoices: "mildest",
  });
  const { violations, record } = (await replayCache(plan)).outcome;
  expect(violations).toEqual([]);
  expect(record.progress?.quorum).toEqual(["n1", "n3"]);
});
