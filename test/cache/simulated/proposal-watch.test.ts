import { createSystemClock } from "@phyxius/clock";
import { describe, expect, test } from "vitest";
import { watchProposals } from "../../../sim/cache/monitors/proposal-watch.ts";
import type { CacheRecord } from "../../../src/index.ts";
import type { Version } from "../../../src/base/version.ts";
import type { Operation } from "../../../src/replication/operation.ts";
import { writeWriteVersion } from "../../../src/replication/policy-bodies.ts";
import type { QuorumCall } from "../../../src/replication/quorum/quorum-call.ts";
import type { Json } from "../../../src/base/messages.ts";

const KEY = "k";
const ballot = (counter: number, node = "n1"): Version => ({ counter, node, incarnation: 1 });
const record = (version: Version, changes?: readonly Version[]): CacheRecord => {
  return { key: KEY, version, value: '"a"', expireAtMs: 1000, operation: 1, ...(changes && { changes }) };
};

/** What a replica says. */
const reply = (body: Json, held: CacheRecord | null = null) => ({ type: "policy-reply", body, record: held });
const holds = (held: CacheRecord | null, isVoted = true) =>
  reply({ outcome: "holds", isVoted, forgotten: 0 }, held);
const accepts = reply({ outcome: "accepts" });
const refuses = reply({ outcome: "refuses", counter: 9 });

type Reply = ReturnType<typeof reply>;

/** A question to the replicas, and their answers. */
function ask(kind: string, body: Json, asked: CacheRecord | null, replies: readonly Reply[]): QuorumCall {
  const request = { type: "policy", kind, key: KEY, record: asked, body };
  return { request, replies, isComplete: true, ended: Promise.resolve("complete") } as unknown as QuorumCall;
}

const look = (...replies: readonly Reply[]) => ask("look", null, null, replies);
const prepare = (counter: number, found: CacheRecord | null) =>
  ask("prepare", writeWriteVersion(ballot(counter)), null, [holds(found), holds(found)]);
/** Members change. */
const MOVES: readonly QuorumCall[] = [];
const accept = (asked: CacheRecord, answer = accepts) => ask("accept", null, asked, [accepts, answer]);

describe("whoever changes a key", () => {
  /** What it is notified of when each of these operations has asked this, and has a result. */
  async function reportsOf(...operations: readonly (readonly QuorumCall[])[]): Promise<readonly string[]> {
    const reported: string[] = [];
    let wallMs = 1000;
    const clock = { ...createSystemClock(), now: () => ({ wallMs, monoMs: 0 }) as never };
    const membership = { epoch: 1 };
    const watch = watchProposals({ self: "n1", clock, membership }, (text) => void reported.push(text));
    for (const calls of operations) {
      if (calls === MOVES) membership.epoch++;
      const operation = { kind: "get", key: KEY } as Operation;
      for (const call of calls) watch.asked(operation, call);
      watch.answered(operation);
      await Promise.resolve();
      wallMs -= 10;
    }
    return reported;
  }

  const others = record(ballot(3, "n2"));

  test("keeps the changes of others", async () => {
    const [kept, lost] = [record(ballot(4), [ballot(4), ballot(3, "n2")]), record(ballot(4))];
    expect(await reportsOf([prepare(4, others), accept(kept)])).toEqual([]);
    expect(await reportsOf([prepare(4, others), accept(lost)])).toEqual([
      'n1 proposed 4.n1@1 of "k", which leaves out a change of 3.n2@1',
    ]);
    const next = record(ballot(5), [ballot(5), ballot(3, "n2")]);
    expect(await reportsOf([prepare(4, others), accept(kept)], [accept(next)])).toEqual([]);
    expect(await reportsOf([prepare(4, others), accept(kept)], [accept(record(ballot(5)))])).toHaveLength(1);
  });

  test("makes each change once", async () => {
    const first = record(ballot(4));
    const helped = record(ballot(6, "n2"), [ballot(6, "n2"), ballot(4)]);
    const again = record(ballot(7), [ballot(7), ballot(6, "n2")]);
    const made = [prepare(4, null), accept(first, refuses), prepare(7, helped)];
    expect(await reportsOf([...made, accept(again)])).toEqual([
      'n1 proposed 7.n1@1 of "k", though 6.n2@1 has that change',
    ]);
    expect(await reportsOf(made)).toEqual([]);
  });

  test("goes on from nothing that it knew before its clock was set back", async () => {
    const first = [prepare(1, null), accept(record(ballot(1)))];
    const next = [accept(record(ballot(2)))];
    expect(await reportsOf(first, next)).toEqual([]);
    expect(await reportsOf(first, [], next)).toEqual([
      'n1 changed "k" from what it knew before its clock was set back',
    ]);
  });

  test("goes on from nothing that it knew before its members changed", async () => {
    const first = [prepare(1, null), accept(record(ballot(1)))];
    expect(await reportsOf(first, MOVES, [prepare(3, null), accept(record(ballot(3)))])).toEqual([]);
    expect(await reportsOf(first, MOVES, [accept(record(ballot(2)))])).toContain(
      'n1 changed "k" from what it knew before its members changed',
    );
  });

  test("answers only what is decided", async () => {
    const undecided = ['n1 ended a get of "k" by what was not decided'];
    expect(await reportsOf([look(holds(others), holds(others))])).toEqual([]);
    expect(await reportsOf([look(holds(null), holds(null))])).toEqual([]);
    expect(await reportsOf([look(holds(others), holds(null))])).toEqual(undecided);
    expect(await reportsOf([look(holds(others), holds(others, false))])).toEqual(undecided);
    expect(await reportsOf([look(holds(others), holds(null)), accept(others)])).toEqual([]);
    expect(await reportsOf([look(holds(others), holds(null)), accept(others, refuses)])).toEqual(undecided);
  });

  test("counts no copy as a vote", () => {
    const reported: string[] = [];
    const watch = watchProposals(
      { self: "n1", clock: createSystemClock(), membership: { epoch: 1 } },
      (text) => void reported.push(text),
    );
    const replies = [holds(others), holds(others, false), null] as never;
    watch.asked({ key: KEY } as Operation, accept(others), { epoch: 1, replies });
    expect(reported).toEqual(['n1 counted a copy of 3.n2@1 of "k" as a vote']);
  });
});
