import { describe, expect, test } from "vitest";
import { watchReplica } from "../../../sim/cache/monitors/replica-watch.ts";
import { watchProposer } from "../../../sim/cache/monitors/proposer-watch.ts";
import type { CacheRecord } from "../../../src/index.ts";
import type { Version } from "../../../src/base/version.ts";
import type { Operation } from "../../../src/replication/operation.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import type { Json, PolicyReply, PolicyRequest } from "../../../src/base/messages.ts";

const KEY = "k";
const ballot = (counter: number, node = "n1"): Version => ({ counter, node, incarnation: 1 });

function record(counter: number, value = '"a"'): CacheRecord {
  return { key: KEY, version: ballot(counter), value, expireAtMs: 1000, operation: counter };
}

function request(kind: string, asked: CacheRecord | null = null, body: Json = null): PolicyRequest {
  return { type: "policy", incarnation: 1, request: 1, kind, key: KEY, record: asked, body };
}

function reply(body: Json, held: CacheRecord | null = null): PolicyReply {
  return { type: "policy-reply", incarnation: 1, request: 1, requester: 1, known: [], record: held, body };
}

const accepts = reply({ outcome: "accepts" });
const holds = (held: CacheRecord | null, { isVoted = true, forgotten = 0 } = {}) =>
  reply({ outcome: "holds", isVoted, forgotten, isFull: false }, held);
const prepare = (counter: number) => request("prepare", null, { counter, node: "n2", incarnation: 1 });

describe("a replica", () => {
  /** What it is notified of after these questions and answers. */
  function reportsOf(...said: readonly (readonly [PolicyRequest, PolicyReply])[]): readonly string[] {
    const reported: string[] = [];
    const kit = { self: "n3", membership: { epoch: 1 }, store: { get: () => undefined } };
    const watch = watchReplica(
      kit as unknown as PolicyKit,
      (contradiction) => void reported.push(contradiction),
    );
    for (const [question, answer] of said) watch.answer("n1", question, () => answer);
    return reported;
  }

  test("votes for nothing below its promise, unless it has reported it then", () => {
    const vote = [request("accept", record(4)), accepts] as const;
    expect(reportsOf([prepare(5), holds(null)], vote)).toEqual([
      'n3 voted for 4.n1@1 of "k", though it had promised 5.n2@1 and not told of that',
    ]);
    expect(reportsOf([prepare(5), holds(record(3))], [request("look"), holds(record(4))])).toHaveLength(1);
    expect(reportsOf([prepare(5), holds(record(4))], vote)).toEqual([]);
    expect(reportsOf([prepare(3), holds(null)], vote)).toEqual([]);
    expect(
      reportsOf([prepare(5), holds(null)], [request("look"), holds(record(4), { isVoted: false })]),
    ).toEqual([]);
  });

  test("promises nothing below the next ballot of whoever proposed what it holds", () => {
    const reported: string[] = [];
    const kit = { self: "n3", membership: { epoch: 1 }, store: { get: () => record(5) } };
    const watch = watchReplica(
      kit as unknown as PolicyKit,
      (contradiction) => void reported.push(contradiction),
    );
    watch.answer("n2", prepare(5), () => reply({ outcome: "refuses", counter: 6 }));
    watch.answer("n2", prepare(6), () => holds(record(5)));
    expect(reported).toEqual([]);
    watch.answer("n2", prepare(5), () => holds(record(5)));
    expect(reported).toEqual(['n3 promised 5.n2@1 of "k", below the ballot that follows 5.n1@1']);
  });

  test("keeps its promises when members change", () => {
    const reportsAfter = (
      promisedUpTo: number,
      ...said: readonly (readonly [PolicyRequest, PolicyReply])[]
    ) => {
      const reported: string[] = [];
      const store = { get: () => undefined, forgotten: () => 0, promisedUpTo: () => promisedUpTo };
      const kit = { self: "n3", membership: { epoch: 1 }, store } as unknown as PolicyKit;
      const watch = watchReplica(kit, (contradiction) => void reported.push(contradiction));
      for (const [question, answer] of said) watch.answer("n1", question, () => answer);
      watch.moved();
      watch.moved();
      return reported;
    };
    const promise = [prepare(5), holds(null)] as const;
    expect(reportsAfter(5, promise)).toEqual([]);
    expect(reportsAfter(4, promise)).toEqual([
      'members changed, and n3 forgot that it had promised 5.n2@1 of "k"',
    ]);
    expect(reportsAfter(0, promise, [request("accept", record(6)), accepts])).toEqual([]);
  });

  test("votes for nothing that it has called forgotten", () => {
    const vote = [request("accept", record(4)), accepts] as const;
    expect(reportsOf([request("look"), holds(null, { forgotten: 4 })], vote)).toEqual([
      'n3 voted for 4.n1@1 of "k", which it had called forgotten',
    ]);
    expect(reportsOf([request("look"), holds(null, { forgotten: 3 })], vote)).toEqual([]);
  });

  test("is asked to store one value under each version", () => {
    const ask = (value: string) => [request("accept", record(4, value)), accepts] as const;
    expect(reportsOf(ask('"a"'), ask('"a"'))).toEqual([]);
    expect(reportsOf(ask('"a"'), ask('"b"'))).toEqual(['two values of "k" were to be stored as 4.n1@1']);
  });
});

describe("whoever changes a key", () => {
  const full = (isFull: boolean, isShort: boolean, held: CacheRecord | null) =>
    reply({ outcome: "holds", isVoted: true, forgotten: 0, isFull, isShort }, held);
  const write = request("accept", { ...record(6, '"longer"'), version: ballot(6) });

  interface Node {
    /** What all replicas answer to each question. */
    readonly answer?: PolicyReply;
    readonly end?: string;
    readonly hasRoom?: boolean;
    readonly isOver?: boolean;
  }

  /** What it is notified of after it has asked this, found nothing, and changed nothing. */
  async function reportsOf(questions: readonly PolicyRequest[], node: Node = {}): Promise<readonly string[]> {
    const { answer = holds(null), end = "complete", hasRoom = true, isOver = false } = node;
    const reported: string[] = [];
    const gather = (_: Operation, { request: asked }: { readonly request: PolicyRequest }) => ({
      request: asked,
      replies: [answer],
      ended: Promise.resolve(end),
      isBlockedBy: (isUseless: (each: PolicyReply) => boolean) => isUseless(answer),
    });
    const ttl = { nowMs: () => 0, isServable: () => !isOver };
    const kit = { self: "n1", gather, ttl, store: { hasRoomFor: () => hasRoom } } as unknown as PolicyKit;
    const watch = watchProposer(kit, (contradiction) => void reported.push(contradiction));
    const operation = { kind: "set", key: KEY } as unknown as Operation;
    for (const question of questions) {
      watch.gather(operation, { needed: 2, request: question });
      await Promise.resolve();
    }
    watch.foundNothing(operation);
    watch.changedNothing(operation);
    return reported;
  }

  test("heeds that replicas have no room", async () => {
    const refused = ['n1 wrote "k", though its owners had said that they had no room'];
    const after = (answer: PolicyReply) => reportsOf([prepare(4), write], { answer });
    expect(await after(full(true, false, null))).toEqual(refused);
    expect(await after(full(false, true, record(3)))).toEqual(refused);
    expect(await after(full(false, true, record(3, '"as long"')))).toEqual([]);
    expect(await after(full(false, false, null))).toEqual([]);
  });

  test("asks them first if it has no room itself", async () => {
    expect(await reportsOf([write], { hasRoom: false })).toEqual([
      'n1 had no room for "k", and wrote it without asking its owners for theirs',
    ]);
  });

  test("is told what replicas hold, and not refused", async () => {
    expect(await reportsOf([prepare(4)], { end: "refused" })).toEqual([
      'n1 took what the owners of "k" hold for a refusal',
    ]);
  });

  test("uses a ballot once", async () => {
    expect(await reportsOf([prepare(4), prepare(5)])).toEqual([]);
    expect(await reportsOf([prepare(4), prepare(4)])).toEqual([
      'n1 began the ballot 4.n2@1 of "k" after 4.n2@1',
    ]);
  });

  test("deletes a value that has ended before it says that there is none", async () => {
    const answer = holds(record(3));
    expect(await reportsOf([request("look")], { answer, isOver: true })).toEqual([
      'n1 found nothing under "k", where a value had ended, and left it there',
    ]);
    const ended = request("accept", { ...record(4), value: null });
    expect(await reportsOf([request("look"), ended], { answer, isOver: true })).toEqual([]);
  });

  test("leaves nothing open if it says that it has changed nothing", async () => {
    expect(await reportsOf([prepare(4), write, prepare(7)])).toEqual([
      'n1 said that "k" was not changed, and an owner may have kept the change',
    ]);
    expect(await reportsOf([prepare(4), write, prepare(7), write])).toEqual([]);
  });
});
