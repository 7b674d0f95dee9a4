/** What the programs on the nodes do for each other: repeat a text, report what their node holds, and change a key. */
import { type Clock, ms } from "@phyxius/clock";
import { type Cache, DEFAULT_LIMITS, type Namespace, UnavailableError } from "../../../../src/index.ts";
import { namedKeyOf } from "../../../../src/base/key-names.ts";
import type { Json } from "../../../../src/base/messages.ts";
import { ANSWER_MS, endOf, type ApiCall, FOREVER_MS, must, repeated } from "./api-call.ts";

const ECHO = "echo";
const FAIL = "fail";
const TALK = "talk";
const HELD = "held";
const CHANGE = "change";
const LOAD = "load";

/** Longer than the client waits. If the word that a load has ended is lost, a node waits that long, so it must not outlast the run. */
export function waitingFor(left: ApiCall["left"]): Waiting {
  return { waitForOthersMs: left().deadlineMs + ANSWER_MS };
}

interface Waiting {
  readonly waitForOthersMs: number;
}

interface Limit {
  readonly deadlineMs?: number;
}

/** Ways to change a value. */
const CHANGES = {
  deleteTag: (cache: Cache, _part: Namespace, { tag }: Change, limit: Limit) => cache.deleteTag(tag, limit),
  clear: (_cache: Cache, part: Namespace, _change: Change, limit: Limit) => part.clear(limit),
  delete: (_cache: Cache, part: Namespace, { key }: Change, limit: Limit) => part.delete(key, limit),
  set: (_cache: Cache, part: Namespace, { key, tag, value }: Change, limit: Limit) =>
    part.set(key, value, FOREVER_MS, { tags: [`after ${tag}`], ...limit }),
  increment: (_cache: Cache, part: Namespace, { key }: Change, limit: Limit) =>
    part.increment(key, 1, undefined, limit),
};

export interface Change {
  readonly by: keyof typeof CHANGES;
  readonly namespace: string;
  readonly key: string;
  readonly tag: string;
  readonly value: string | number;
}

/** Lets a node answer the programs on others. */
export function answerPeers(cache: Cache, clock: Clock): void {
  const asked = new Set<Json>();
  // The end of an answer that has been replaced changes nothing.
  const endOld = cache.onAsk(ECHO, () => "outdated");
  cache.onAsk(ECHO, (body, from) => [body, from]);
  endOld();
  cache.onAsk(FAIL, (body) => {
    throw new Error(body as string);
  });
  // With its quotes, the text is too long.
  cache.onAsk(TALK, () => "x".repeat(DEFAULT_LIMITS.valueBytesMax - 1));
  cache.onAsk(HELD, (body) => {
    const wasAsked = asked.has(body);
    asked.add(body);
    const keys = heldIn(cache, body as string).toSorted();
    return { wasAsked, keys, outside: heldIn(cache, undefined) };
  });
  cache.onAsk(LOAD, async (body) => {
    const {
      namespace,
      key,
      value,
      loadMs = 0,
      ttlMs = FOREVER_MS,
      waitForOthersMs,
    } = body as unknown as Wanted & Waiting;
    const loader = async (): Promise<string | undefined> => {
      if (loadMs > 0) await clock.sleep(ms(loadMs));
      return value ?? undefined;
    };
    const options = { ttlMs, negativeTtlMs: FOREVER_MS, waitForOthersMs };
    return (await cache.namespace(namespace).getOrLoad(key, loader, options)) ?? null;
  });
  /** The message may come twice, the second time long after the first was answered. */
  const made = new Map<string, Promise<void>>();
  cache.onAsk(CHANGE, async (body) => {
    const name = JSON.stringify(body);
    const making = made.get(name) ?? changeHere(cache, body as unknown as Change, {});
    made.set(name, making);
    try {
      await making;
    } catch (error) {
      made.delete(name);
      throw error;
    }
    return true;
  });
}

async function changeHere(cache: Cache, change: Change, limit: Limit): Promise<void> {
  await CHANGES[change.by](cache, cache.namespace(change.namespace), change, limit);
}

/**
 * The program on another node must repeat the message and name its sender. If it throws, or says too much, the sender gets an error.
 */
export async function ask({ cache, id, number, isCalm, left }: ApiCall): Promise<void> {
  const others = cache.members().members.filter((member) => member.id !== cache.self);
  const peer = others[number % (others.length + 1)]?.id ?? cache.self;
  const said = JSON.stringify(await repeated(left, (limit) => cache.ask(peer, ECHO, id, limit)));
  const expected = JSON.stringify([id, cache.self]);
  must(said === expected, `${peer} was asked by ${cache.self} to repeat "${id}", and said ${said}`);
  if (!isCalm) return;
  const { error } = await endOf(cache.ask(peer, `nobody answers ${id}`, null, left()));
  must(error instanceof UnavailableError, `a question that nobody answers ended with ${String(error)}`);
  const { error: failure } = await endOf(cache.ask(peer, FAIL, id, left()));
  // Its time may have run out first.
  left();
  const isReported = failure instanceof UnavailableError && failure.message.includes(id);
  must(isReported, `a program failed with "${id}", and who had asked heard of ${String(failure)}`);
  const { error: refusal } = await endOf(cache.ask(peer, TALK, id, left()));
  must(refusal instanceof UnavailableError, `a program gave an answer that is too long, and it came`);
  // Whoever was asked says so at once.
  left();
}

/** Lets the program on some node make the change. Resolves when it has ended for good. */
export async function changeSomewhere({ cache, number, left }: ApiCall, change: Change): Promise<void> {
  const { members } = cache.members();
  const node = members[number % members.length]?.id ?? cache.self;
  if (node === cache.self) await changeHere(cache, change, left());
  else await repeated(left, (limit) => cache.ask(node, CHANGE, { ...change }, limit));
}

/**
 * Lets the program on another node make the change, if there is one. It is asked once, so when it has answered, nothing of this is
 * still to come.
 *
 * @param turn another number for each change
 */
export async function changeElsewhere(
  { cache, left }: Pick<ApiCall, "cache" | "left">,
  turn: number,
  change: Change,
): Promise<void> {
  const others = cache.members().members.filter(({ id }) => id !== cache.self);
  const node = others[turn % Math.max(1, others.length)]?.id;
  if (node === undefined) await changeHere(cache, change, left());
  else await cache.ask(node, CHANGE, { ...change, turn }, left());
}

/** What a program wants, and what its source would say. */
export interface Wanted {
  readonly namespace: string;
  readonly key: string;
  /** Null for nothing. */
  readonly value: string | null;
  /** How long the source takes. Default: 0. */
  readonly loadMs?: number;
  /** Default: for ever. With 0, nobody else gets the value. */
  readonly ttlMs?: number;
}

/** Lets the program on another node load a value, if nobody else does. Resolves with what it got. */
export async function loadElsewhere({ cache, number, left }: ApiCall, wanted: Wanted): Promise<Json> {
  const others = cache.members().members.filter(({ id }) => id !== cache.self);
  const node = others[number % Math.max(1, others.length)]?.id ?? cache.self;
  return cache.ask(node, LOAD, { ...wanted, ...waitingFor(left) }, left());
}

/** What a node holds. */
export interface Holder {
  readonly keys: readonly string[];
  /** Those in no namespace. */
  readonly outside: readonly string[];
  /** It was asked about the namespace before, in the same incarnation. */
  readonly wasAsked: boolean;
}

/** The keys of the namespace whose values this node holds, or those that are in none. */
export function heldIn(cache: Cache, namespace: string | undefined): readonly string[] {
  const keys: string[] = [];
  for (const { key: full, value } of cache.getStateSnapshot().records.values()) {
    const named = value === null ? null : namedKeyOf(full);
    if (named !== null && named.namespace === namespace) keys.push(named.key);
  }
  return keys;
}

/** Whether the members were never changed, and none of them has restarted since it was asked before. */
export function areSame(cache: Cache, holders: readonly Holder[]): boolean {
  return cache.members().epoch === 1 && holders.every(({ wasAsked }) => wasAsked);
}

/** What each node holds of a namespace. Waits for all of them. */
export async function askHolders({ cache, left }: ApiCall, namespace: string): Promise<readonly Holder[]> {
  const { members } = cache.members();
  const answers = await Promise.all(
    members.map(({ id }) => repeated(left, (limit) => cache.ask(id, HELD, namespace, limit))),
  );
  return answers as unknown as readonly Holder[];
}
