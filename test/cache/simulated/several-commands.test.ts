import { beforeAll, describe, expect, test } from "vitest";
import {
  atomicTransactions,
  loadTransactionChecker,
} from "../../../sim/cache/invariants/atomic-transactions.ts";
import { pipelineOrder } from "../../../sim/cache/invariants/pipeline-order.ts";
import { promisesAtomicTransactions } from "../../../sim/cache/invariants/server-promises.ts";
import type { Data, Operation } from "../../../sim/engine/contract/history.ts";
import type { Invariant, RunRecord, Violation } from "../../../sim/engine/contract/invariant.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { cachePlan, replayCache } from "../../support/cache-plan.ts";

const SPLIT = "the server splits a transaction";
const ALONE: Partial<Plan> = { cluster: { machines: ["n1"], replication: 1 } };

/** Lasts five microseconds. Without an output its result is unknown. */
function call(f: string, callUs: number, input: Data, output: Data): Operation {
  const result = output === null ? "indeterminate" : "ok";
  const who = { id: `c${callUs}#1`, client: `c${callUs}`, machine: "n1", key: "k" };
  const times = { callUs, returnUs: callUs + 5, deadlineUs: 100 };
  return { ...who, ...times, f, input, output, result, error: null, kind: "call", value: null, ttlMs: null };
}

const verdictOf = ([found]: readonly Violation[]): string => (found ? (found.endedBy ?? "fails") : "holds");

function judged(invariant: Invariant, history: readonly Operation[], changes: Partial<Plan>): string {
  return verdictOf(
    invariant.check({
      history,
      plan: cachePlan({ policy: "paxos", protocol: "redis", ...changes }),
    } as RunRecord),
  );
}

describe("the invariant pipeline-order", () => {
  const sent = (...results: string[]) => call("pipeline", 10, { value: "p" }, results);
  const read = (callUs: number, ...found: number[]) =>
    call("readPipeline", callUs, {}, { of: "p", found: found.map(Boolean) });
  const cut = sent("cut", "cut");

  test.each<[string, Operation[], Partial<Plan>, string]>([
    ["a crash keeps the first write", [cut, read(20, 1, 0)], {}, "holds"],
    ["a crash keeps only the last write", [cut, read(20, 0, 1)], {}, "fails"],
    ["a single node keeps only the last write", [cut, read(20, 0, 1)], ALONE, "holds"],
    ["the last write shows first", [sent("ok", "ok"), read(11, 0, 1)], ALONE, "fails"],
    ["the first write has failed", [sent("fail", "ok"), read(20, 0, 1)], {}, "holds"],
    ["the first write is uncertain", [sent("indeterminate", "ok"), read(20, 0, 1)], {}, "holds"],
    ["an acknowledged write is missing", [sent("ok", "cut"), read(20, 0, 0)], {}, "fails"],
    ["an earlier read found the last write", [cut, read(20, 1, 1), read(30, 0, 0)], {}, "fails"],
    ["a concurrent read found the last write", [cut, read(20, 1, 1), read(21, 0, 0)], {}, "holds"],
    [
      "the order of one node",
      [cut, read(20, 0, 1)],
      { thresholds: { pipelineOrder: 2 } },
      "--pipeline-order node",
    ],
  ])(
    "checks that no later pipelined write is visible without the earlier ones: %s",
    (_, history, changes, verdict) => {
      expect(judged(pipelineOrder, history, changes)).toBe(verdict);
    },
  );
});

describe("the invariant atomic-transactions", () => {
  beforeAll(loadTransactionChecker);
  const appends = {
    value: "t",
    as: "multi",
    steps: [
      ["append", "a"],
      ["append", "b"],
    ],
  };
  const written = call("transaction", 10, appends, []);
  const unknown = call("transaction", 10, appends, null);
  const read = (callUs: number, a: string[], b: string[]) =>
    call(
      "transaction",
      callUs,
      {
        value: "r",
        as: "script",
        steps: [
          ["r", "a"],
          ["r", "b"],
        ],
      },
      [
        ["r", "a", a],
        ["r", "b", b],
      ],
    );
  const renamed = (...replies: string[]) => call("transaction", 10, { value: "t", as: "rename" }, replies);

  test.each<[string, Operation[], Partial<Plan>, string]>([
    ["it shows whole", [written, read(20, ["t/0"], ["t/1"])], {}, "holds"],
    ["it never shows", [unknown, read(20, [], [])], {}, "holds"],
    ["a read comes between its commands", [written, read(11, ["t/0"], [])], {}, SPLIT],
    ["a read comes between them on a single node", [written, read(11, ["t/0"], [])], ALONE, "fails"],
    ["a crash of a single node keeps half", [unknown, read(20, ["t/0"], [])], ALONE, SPLIT],
    ["an acknowledged half is lost", [written, read(20, ["t/0"], [])], {}, "fails"],
    ["a command runs twice", [unknown, read(20, ["t/0", "t/0"], ["t/1"])], {}, "fails"],
    ["it reads what it has renamed", [renamed("OK", "OK", " t")], {}, "holds"],
    ["another one has renamed its key", [renamed("OK", "ERR no such key", " t")], {}, SPLIT],
  ])("gives the expected verdict for a transaction when %s", (_, history, changes, verdict) => {
    expect(judged(atomicTransactions, history, changes)).toBe(verdict);
  });

  test("allows a key to lose its earlier appends through eviction, but reports a half-applied transaction", () => {
    const evicting = { policy: "multi-paxos", thresholds: { recordsMax: 4, stubsMax: 4 } };
    const second = call("transaction", 30, { ...appends, value: "u" }, []);
    const verdict = (...reads: Operation[]) =>
      judged(atomicTransactions, [written, second, ...reads], evicting);
    expect(verdict(read(20, ["t/0"], []), read(40, ["t/0", "u/0"], ["u/1"]))).toBe("holds");
    expect(verdict(read(31, ["t/0", "u/0"], ["t/1"]), read(40, [], ["t/1", "u/1"]))).toBe("fails");
  });

  test("is checked only while one set of replicas holds all keys", () => {
    const cluster = { machines: ["n1", "n2", "n3", "s1"], spares: ["s1"], replication: 3 };
    const promises = (changes: Partial<Plan>) =>
      promisesAtomicTransactions(cachePlan({ policy: "multi-paxos", cluster, ...changes }), ["multi-paxos"]);
    expect(promises({ changes: [{ atMs: 1, add: ["s1"], drain: ["n1"] }] })).toBe(true);
    expect(promises({ changes: [{ atMs: 1, add: ["s1"] }] })).toBe(false);
    expect(promises({ cluster: { ...cluster, spares: [] } })).toBe(false);
    expect(promises({ cluster: { ...cluster, release: "old" } })).toBe(false);
    expect(promises({ cluster: { ...cluster, ttlMode: "relative" } })).toBe(false);
    expect(promises({ policy: "paxos" })).toBe(false);
    const joining = { ...cluster, discovery: true };
    expect(promises({ cluster: joining, changes: [{ atMs: 1, add: ["s1"], remove: ["n1"] }] })).toBe(true);
    expect(promises({ cluster: joining, changes: [{ atMs: 1, add: ["s1"], drain: ["n1"] }] })).toBe(false);
  });
});

describe("simulated pipelines and transactions through the Redis server", () => {
  async function outcomeOf(asked: readonly (readonly [number, string, Data])[], changes: Partial<Plan> = {}) {
    const operations = asked.map(([atMs, f, input], at) => ({
      id: `c${at + 1}#1`,
      client: `c${at + 1}`,
      atMs,
      f,
      key: "k",
      input,
    }));
    const plan = cachePlan({ policy: "paxos", protocol: "redis", operations, ...changes });
    const { machines } = plan.cluster;
    const clients = operations.map(({ client: id }, at) => ({
      id,
      machine: machines[at % machines.length] as string,
    }));
    const { record, violations } = (await replayCache({ ...plan, clients })).outcome;
    return { outputs: record.history.map(({ output }) => output), violations };
  }

  test("after a crash interrupts a pipeline, a client of another node sees only its first writes", async () => {
    const { outputs, violations } = await outcomeOf(
      [
        [1000, "pipeline", { value: "p", commands: ["SET", "APPEND", "SET", "SET"] }],
        [2000, "readPipeline", { skips: 0 }],
      ],
      { faults: [{ kind: "crash", machine: "n1", startMs: 1043, endMs: 1500 }] },
    );
    expect(outputs).toEqual([["ok", "ok", "cut", "cut"], { of: "p", found: [true, true, false, false] }]);
    expect(violations).toEqual([]);
  });

  test("a cluster with per-key replication splits transactions, and a single node does not", async () => {
    const asked = [
      [
        1000,
        "transaction",
        {
          value: "t",
          as: "multi",
          steps: [
            ["append", "a"],
            ["r", "b"],
          ],
        },
      ],
      [
        1000,
        "transaction",
        {
          value: "u",
          as: "multi",
          steps: [
            ["append", "b"],
            ["r", "a"],
          ],
        },
      ],
      [
        2000,
        "transaction",
        {
          value: "v",
          as: "script",
          steps: [
            ["r", "a"],
            ["append", "a"],
            ["r", "a"],
          ],
        },
      ],
    ] as const;
    expect((await outcomeOf(asked)).violations).toMatchObject([
      { invariant: "atomic-transactions", endedBy: SPLIT },
    ]);
    const { outputs, violations } = await outcomeOf(asked, ALONE);
    expect(outputs[2]).toEqual([
      ["r", "a", ["t/0"]],
      ["append", "a", "v/1"],
      ["r", "a", ["t/0", "v/1"]],
    ]);
    expect(violations).toEqual([]);
  });
});
