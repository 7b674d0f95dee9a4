/**
 * Fake replicas that a node asks to confirm tombstones before it purges them. They record their confirmations, and check each
 * purge.
 */
import { isDeepStrictEqual } from "node:util";
import { sizeOf } from "../../../../src/base/hooks.ts";
import type { CacheRecord } from "../../../../src/index.ts";
import type { SettleRequest } from "../../../../src/base/messages.ts";
import { must } from "../../workload/api/api-call.ts";
import { SELF, type Stage } from "../harness/fake-peers.ts";
import { headOf } from "./fake-messages.ts";

/** How a replica responds to one settle request. */
export interface Treatment {
  /** The delay of each copy of the reply. An empty list drops the reply. */
  readonly delaysMs: readonly number[];
  readonly refuses: (key: string) => boolean;
}

export interface ReplicasOptions {
  readonly treat: (replica: string, request: SettleRequest) => Treatment;
  readonly incarnationOf: (replica: string) => number;
  /**
   * Called when the node has purged a record.
   *
   * @param settledMs when the node first had confirmations from the latest known incarnations of all other replicas, in the
   * current configuration
   */
  readonly onDrop: (record: CacheRecord, settledMs: number) => void;
}

export interface FakeReplicas {
  /** The records that the node is expected to hold. */
  readonly held: ReadonlyMap<string, CacheRecord>;
  readonly put: (record: CacheRecord) => void;
  readonly move: Stage["move"];
}

interface Word {
  readonly replica: string;
  readonly incarnation: number;
  readonly record: CacheRecord;
  readonly atMs: number;
  /** The latest incarnation of each replica that the node knew when the confirmation arrived. */
  readonly incarnations: ReadonlyMap<string, number>;
}

export function playReplicas(stage: Stage, { treat, incarnationOf, onDrop }: ReplicasOptions): FakeReplicas {
  const { cache, kit, after, nowMs, deliver } = stage;
  const { membership, incarnations } = kit;
  const held = new Map<string, CacheRecord>();
  let words: Word[] = [];
  /** The forget messages that the node has sent and that are not yet matched to a purge, as "replica counter key". */
  const reported = new Set<string>();
  const othersOf = (key: string): readonly string[] =>
    membership.ownersOf(key).filter((replica) => replica !== SELF);

  function answer(replica: string, request: SettleRequest): void {
    const length = request.records.slice(0, -1).reduce((sum, { key }) => sum + key.length, 0);
    must(
      length < sizeOf(kit.hooks, "charactersPerPage"),
      `the node sent ${replica} more keys than fit a page`,
    );
    const records = request.records.map((sent) => {
      const record = held.get(sent.key);
      const isHeld = record !== undefined && isDeepStrictEqual(sent, { ...record, value: null });
      must(
        isHeld,
        `the node held ${JSON.stringify(record)}, and asked ${replica} to hold ${JSON.stringify(sent)}`,
      );
      must(
        othersOf(sent.key).includes(replica),
        `the node asked ${replica} to hold "${sent.key}", which it does not own`,
      );
      return record as CacheRecord;
    });
    const [{ delaysMs, refuses }, incarnation, { epoch }] = [
      treat(replica, request),
      incarnationOf(replica),
      membership,
    ];
    const refused = records.map(({ key }) => key).filter(refuses);
    for (const delayMs of delaysMs) {
      after(delayMs, () => {
        const incarnationByNode = new Map(
          membership.others.map((node) => [
            node,
            Math.max(incarnations.latestOf(node), node === replica ? incarnation : 0),
          ]),
        );
        const confirmed =
          epoch === membership.epoch ? records.filter(({ key }) => !refused.includes(key)) : [];
        words.push(
          ...confirmed.map((record) => ({
            replica,
            incarnation,
            record,
            atMs: nowMs(),
            incarnations: incarnationByNode,
          })),
        );
        deliver(replica, { type: "settle-reply", ...headOf(request, incarnation), refused }, epoch);
      });
    }
  }

  function settledMsOf(record: CacheRecord): number {
    const [others, given] = [othersOf(record.key), words.filter((word) => word.record === record)];
    const last = given.find(({ incarnations }, place) =>
      others.every((other) =>
        given
          .slice(0, place + 1)
          .some(({ replica, incarnation }) => replica === other && incarnation === incarnations.get(other)),
      ),
    );
    must(
      others.length === 0 || last !== undefined,
      `the node dropped "${record.key}" without the word of all of ${others.join()}`,
    );
    return last?.atMs ?? -Infinity;
  }

  function noteDrops(count: number): void {
    const { records } = cache.getStateSnapshot();
    const dropped = [...held.values()].filter(({ key }) => !records.has(key));
    must(dropped.length === count, `the node dropped ${dropped.length} records, and told of ${count}`);
    must(membership.configuration.previous === null, "the node dropped records while members changed");
    must(kit.catchUp.isDone(), "the node dropped records before it had caught up");
    for (const record of dropped) {
      const { key, version } = record;
      held.delete(key);
      onDrop(record, settledMsOf(record));
      const others = othersOf(key);
      after(0, () => {
        const unreported = others.find((replica) => !reported.delete(`${replica} ${version.counter} ${key}`));
        must(unreported === undefined, `the node dropped "${key}", and did not tell ${unreported}`);
      });
    }
  }

  stage.onSend((to, message) => {
    if (message.type === "settle") answer(to, message);
    if (message.type !== "forget") return;
    for (const { key, version } of message.held) reported.add(`${to} ${version.counter} ${key}`);
    after(1, () => {
      const kept = message.held.find(({ key, version }) => reported.has(`${to} ${version.counter} ${key}`));
      must(kept === undefined, `the node told ${to} to forget "${kept?.key}", and that was not due there`);
    });
  });
  cache.subscribe(
    stage.judged((event) => void (event.type === "cache.cleanup.completed" && noteDrops(event.evictions))),
  );

  return {
    held,
    put(record) {
      if (membership.ownersOf(record.key).includes(SELF) && kit.store.apply(record))
        held.set(record.key, record);
    },
    move(members, previous) {
      words = [];
      stage.move(members, previous);
      for (const key of held.keys()) if (!membership.ownersOf(key).includes(SELF)) held.delete(key);
    },
  };
}
