/** What a node answers when any node lists or counts keys. Questions without `isIndexed` are those of earlier releases. */
import { hashText } from "../../base/hash.ts";
import type { Json } from "../../base/messages.ts";
import type { Version } from "../../base/version.ts";
import type { KeyGroup } from "../../replication/key-counts.ts";
import { isCount, isObject } from "../../replication/policy-bodies.ts";
import type { Generations } from "../generations.ts";
import { createLookup } from "../held-values.ts";
import type { OperationHost } from "../host.ts";
import { type HashedKey, HeldKeys, type KeyPage } from "./held-keys.ts";

export const LIST = "keys";
export const COUNT = "key-count";
export const COUNT_MAX = 10_000;

export type Question = Readonly<Record<string, Json>>;

/** Earlier releases leave out what is optional. */
export interface ListingReply {
  readonly epoch?: number;
  /** What the full keys begin with. */
  readonly prefix?: string;
  /** The node has not caught up, so it says nothing about a key by lacking it. */
  readonly isBehind?: boolean;
}

export interface PageAnswer extends ListingReply, KeyPage {}

export interface VersionsAnswer extends ListingReply {
  /** For each key that was asked for; null where nothing is held. */
  readonly versions?: readonly (readonly [version: Version, isLive: boolean] | null)[];
}

export interface CountAnswer extends ListingReply {
  /** Left out where only a listing can tell. */
  readonly groups?: readonly KeyGroup[];
  /** The node is counting anew, and is to be asked again. */
  readonly isCounting?: boolean;
}

export function answerListings(node: OperationHost, generations: Generations, deadlineMs: number): void {
  const { self, state, questions, membership, evictions } = node;

  /** Keys move when members change, so it answers what it finds while they stay the same. */
  async function inOneEpoch<Found>(
    question: Question,
    find: (held: HeldKeys, question: Question) => Promise<Found>,
  ): Promise<Found & ListingReply> {
    const { namespace } = question;
    for (;;) {
      const { epoch } = membership;
      const isBehind = !state.deref().catchUp.isDone;
      const held = await HeldKeys.of(
        node,
        createLookup(generations, deadlineMs),
        typeof namespace === "string" ? namespace : null,
      );
      const found = await find(held, question);
      // A key that is left out because it was evicted must stay absent after a crash.
      if (evictions !== undefined) await new Promise<void>((resolve) => evictions.flush(resolve));
      if (membership.epoch === epoch) return { ...found, epoch, prefix: held.prefix, isBehind };
    }
  }

  async function versionsOf(held: HeldKeys, question: Question): Promise<VersionsAnswer> {
    const records = namesIn(question["keys"]).map((key) => state.deref().records.get(held.prefix + key));
    const areLive = await held.areLive(records);
    return {
      versions: records.map((record, place) => (record ? [record.version, areLive[place] === true] : null)),
    };
  }

  /** For earlier releases: the keys here, by the replicas that have to count them before this node does. O(records). */
  async function countByReplicas(held: HeldKeys, question: Question) {
    const nodes = namesIn(question["nodes"]);
    const counts = new Map<string, readonly [before: readonly string[], count: number]>();
    for (const [, key] of await held.all()) {
      const tellers = membership.ownersOf(held.prefix + key).filter((replica) => nodes.includes(replica));
      const before = tellers.includes(self) ? tellers.slice(0, tellers.indexOf(self)) : tellers;
      const name = before.join("\n");
      counts.set(name, [before, (counts.get(name)?.[1] ?? 0) + 1]);
    }
    return { counts: [...counts.values()] };
  }

  questions.onAsk(LIST, async (body) => {
    const question = isObject(body) ? body : {};
    return (await inOneEpoch<object>(question, "keys" in question ? versionsOf : pageOf)) as Json;
  });
  questions.onAsk(COUNT, async (body) => {
    const question = isObject(body) ? body : {};
    if (question["isIndexed"] === true) return (await inOneEpoch<object>(question, countOf)) as Json;
    const { counts, epoch = 0 } = await inOneEpoch(question, countByReplicas);
    if (question["hasEpoch"] === true) return { counts, epoch };
    return question["isDetailed"] === true
      ? counts
      : (counts.find(([before]) => before.length === 0)?.[1] ?? 0);
  });
}

/** The asking node has checked the question, so anything else is taken for the first page. */
async function pageOf(held: HeldKeys, question: Question): Promise<KeyPage> {
  const from = isCount(question["from"]) ? question["from"] : 0;
  const count = isCount(question["count"]) ? question["count"] : COUNT_MAX;
  if (question["isEvicted"] === true) return held.evictedPage(from, count);
  if (question["isIndexed"] === true || held.prefix === "") return held.page(from, count);
  // Earlier releases order a namespace by the hashes of its keys without their prefix. That takes O(records) for each page.
  const found = (await held.all())
    .map(([, key]): HashedKey => [hashText(key), key])
    .filter(([hash]) => hash >= from);
  return held.cut(
    found.sort(([one], [other]) => one - other),
    count,
    null,
  );
}

async function countOf(held: HeldKeys): Promise<CountAnswer> {
  const tally = await held.tally();
  if (tally === null) return { isCounting: true };
  return tally.uncertain > 0 ? {} : { groups: [...tally.groups.values()] };
}

function namesIn(list: Json | undefined): string[] {
  return Array.isArray(list) ? list.map(String) : [];
}
