/**
 * One script for each bug of the benchmark's lease protocol. The script does harm with the bug and none
 * without it, so a search that misses the bug has missed something real.
 */
import { describe, expect, test } from "vitest";
import { type Sim, simulate } from "../../../sim/cli/entries/index.ts";
import type { Policy, PolicyKit, PolicyNode } from "../../../src/index.ts";

const file = "../../../tools/bench/protocols/lease.mjs";
const { bugs, createPolicy } = (await import(file)) as {
  bugs: Record<string, unknown>;
  createPolicy: (bug?: string) => Policy;
};

type LossRule = (message: { from: string; to: string; kind: string }) => boolean;

/**
 * Each script starts with "old" in the key "k", just after the holder has extended its lease. A lease lasts
 * 1,000 ms.
 */
interface Stage {
  readonly sim: Sim;
  /** The leaseholder, the leader of the log, and the remaining node. */
  readonly holder: string;
  readonly leader: string;
  readonly third: string;
  /** Replaces the rule by which messages are lost. */
  readonly lose: (rule: LossRule) => void;
  readonly variable: (node: string, name: string) => unknown;
}

const PATIENT = { deadlineMs: 5000 };
const write = (sim: Sim, node: string) => sim.node(node).set("k", "new", 60_000, PATIENT);
const read = (sim: Sim, node: string) => Promise.allSettled([sim.node(node).get("k")]);

/** Sends requests from a node until the lease has followed them. */
async function attractLease(sim: Sim, node: string): Promise<void> {
  await sim.eventually(
    async () => {
      await sim.node(node).get("other");
      return sim.leader("k") === node;
    },
    { intervalMs: 30 },
  );
}

async function transferUnconfirmed({ sim, holder, third, lose, variable }: Stage): Promise<void> {
  let hasProposed = false;
  lose(({ to }) => to === holder && (hasProposed ||= variable(holder, "requestedHolder") === third));
  await attractLease(sim, third);
  await write(sim, third);
  await read(sim, holder);
}

const staleReads: Record<string, (stage: Stage) => Promise<void>> = {
  async "wall-clock-lease"({ sim, holder, leader }) {
    sim.partition([holder]);
    sim.skew(holder, -1000);
    await write(sim, leader);
    await read(sim, holder);
  },
  async "lease-counts-ticks"({ sim, holder, leader }) {
    sim.partition([holder]);
    sim.pause(holder);
    await write(sim, leader);
    sim.resume(holder);
    await read(sim, holder);
  },
  async "lease-from-commit"({ sim, holder, leader }) {
    await sim.sleep(350);
    sim.delay(leader, holder, 1000, { oneWay: true });
    await sim.sleep(1200);
    await write(sim, leader);
    await read(sim, holder);
  },
  async "no-drift-margin"({ sim, holder, leader }) {
    sim.partition([holder]);
    sim.fault({ kind: "clock-drift", machine: holder, ppm: -50_000, lastsMs: 2000 });
    sim.fault({ kind: "clock-drift", machine: leader, ppm: 50_000, lastsMs: 2000 });
    await sim.sleep(960);
    // This makes the leader take the lease. A read of the same key would hold up the write.
    void Promise.allSettled([sim.node(leader).get("other")]);
    await sim.sleep(25);
    await write(sim, leader);
    await read(sim, holder);
  },
  async "restart-skips-wait"({ sim, holder, third }) {
    sim.partition([holder]);
    await sim.restart(third);
    await write(sim, third);
    await read(sim, holder);
  },
  async "restart-reuses-lease"({ sim, holder, third, lose, variable }) {
    lose(({ kind }) => kind === "appended");
    const written = write(sim, third);
    await sim.sleep(20);
    lose(({ kind }) => kind === "appended" || kind === "request");
    await sim.restart(holder);
    await sim.eventually(() => variable(holder, "holder") === holder, { intervalMs: 5 });
    sim.partition([holder]);
    lose(() => false);
    await written;
    await read(sim, holder);
  },
  "reads-during-transfer": transferUnconfirmed,
  "resumes-after-transfer": transferUnconfirmed,
  async "takeover-ignores-extension"({ sim, holder, leader, third }) {
    const lag = sim.delay(leader, third, 800, { oneWay: true });
    await sim.sleep(1050);
    // The lagging node has seen no extension, so it requests the lease. The request arrives after the node
    // has caught up.
    sim.hold(third, leader, { oneWay: true });
    lag.stop();
    await read(sim, third);
    await sim.sleep(1000);
    sim.partition([holder]);
    sim.release(third, leader, { oneWay: true });
    await write(sim, third);
    await read(sim, holder);
  },
  async "write-outlives-lease"({ sim, holder, leader, third, lose }) {
    sim.hold(holder, leader, { oneWay: true });
    lose(({ from, kind }) => from === holder && kind === "request");
    const written = Promise.allSettled([write(sim, holder)]);
    await attractLease(sim, third);
    sim.partition([third]);
    sim.release(holder, leader, { oneWay: true });
    await written;
    await read(sim, third);
  },
  async "timeout-drops-latch"({ sim, holder, third, lose }) {
    lose(({ to, kind }) => to === holder && kind !== "request");
    await write(sim, third);
    await read(sim, holder);
  },
};

async function readAfterLostProposal({ sim, holder, lose }: Stage): Promise<void> {
  lose(({ kind }) => kind === "propose");
  void Promise.allSettled([write(sim, holder)]);
  await sim.sleep(20);
  lose(() => false);
  const [result] = await Promise.allSettled([sim.node(holder).get("k", { deadlineMs: 30_000 })]);
  expect(result.status, "the read is blocked").toBe("fulfilled");
}

function run(bug: string | undefined, script: (stage: Stage) => Promise<void>) {
  const policy = createPolicy(bug);
  const nodes = new Map<string, PolicyNode>();
  const variable = (node: string, name: string) => nodes.get(node)?.variables?.()[name];
  let isLost: LossRule | undefined;

  function create(kit: PolicyKit): PolicyNode {
    const node = policy.create(kit);
    nodes.set(kit.self, node);
    return {
      ...node,
      answer(from, request) {
        const isFromPeer = request.type === "policy" && from !== kit.self;
        return isFromPeer && isLost?.({ from, to: kit.self, kind: request.kind })
          ? null
          : node.answer(from, request);
      },
    };
  }

  const options = { durability: "journal", clockSkewMs: 2000, seeds: 3, report: false } as const;
  return simulate({ ...options, policy: { ...policy, create } }, async (sim) => {
    isLost = undefined;
    await sim.node("n1").set("k", "old", 60_000, PATIENT);
    const leader = String(variable("n1", "logLeader"));
    const [holder = "", third = ""] = sim.nodes.filter((node) => node !== leader);
    await attractLease(sim, holder);
    const index = variable(holder, "commitIndex");
    await sim.eventually(() => variable(holder, "commitIndex") !== index, { intervalMs: 2 });
    await script({ sim, holder, leader, third, variable, lose: (rule) => (isLost = rule) });
    isLost = undefined;
  });
}

test("every bug has a script", () => {
  expect([...Object.keys(staleReads), "write-proposed-once"]).toEqual(Object.keys(bugs));
});

describe.each(Object.entries(staleReads))("the script for %s", (bug, script) => {
  test("reads a stale value with the bug", async () => {
    // The read also violates some of the guarantees that linearizability implies.
    await expect(run(bug, script)).rejects.toMatchObject({
      violations: expect.arrayContaining([expect.objectContaining({ invariant: "linearizable" })]),
    });
  });
  test("is linearizable without the bug", async () => {
    await expect(run(undefined, script)).resolves.toBeUndefined();
  });
});

describe("the script for write-proposed-once", () => {
  test("blocks a read for 30 seconds with the bug", async () => {
    await expect(run("write-proposed-once", readAfterLostProposal)).rejects.toThrow("the read is blocked");
  });
  test("completes the read without the bug", async () => {
    await expect(run(undefined, readAfterLostProposal)).resolves.toBeUndefined();
  });
});
