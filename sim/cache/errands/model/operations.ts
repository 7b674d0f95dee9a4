/** What clients do to a cluster that is compared with a model. Each operation checks its answer, and tells the model. */
import { ms } from "@phyxius/clock";
import { type Cache, type KeyedOperations, UnavailableError } from "../../../../src/index.ts";
import type { Draw } from "../../../kernel/draw.ts";
import { endOf, must } from "../errand.ts";
import { load } from "../ways-to-load.ts";
import { drawNode, partOf, requireFound, type Session, TAG, timed, valueText } from "./session.ts";

interface Call {
  readonly session: Session;
  readonly draw: Draw;
  readonly cache: Cache;
  readonly part: KeyedOperations;
  readonly key: string;
  /** What to write, which nobody else does. */
  readonly value: string;
  readonly ttlMs: number;
}

/** Resolves with whether the key has another value now, or none any more. */
type KeyOperation = (call: Call) => Promise<boolean>;

export const TTLS_MS = [150, 600, 3000, 60_000, Infinity];
const CUT_OFF_MS = 50;

async function get({ session, cache, part, key }: Call): Promise<boolean> {
  const [found, span] = await timed(session, () => part.get(key));
  requireFound(session, key, found, span, `a get at ${cache.self}`);
  return false;
}

async function set({ session, draw, part, key, value, ttlMs }: Call): Promise<boolean> {
  const isTagged = session.world.events.includes("deleteTag") && draw.uniform("tagged") < 0.5;
  const [, span] = await timed(session, () => part.set(key, value, ttlMs, isTagged ? { tags: [TAG] } : {}));
  session.model.write(key, value, ttlMs, span, isTagged);
  return true;
}

async function remove({ session, part, key }: Call): Promise<boolean> {
  const [, span] = await timed(session, () => part.delete(key));
  const wasThere = session.model.presenceOf(key, span) === "present";
  session.model.delete((other) => other === key);
  return wasThere;
}

async function touch(call: Call): Promise<boolean> {
  const { session, cache, part, key, ttlMs } = call;
  const [isFound, span] = await timed(session, () => part.touch(key, ttlMs));
  const presence = session.model.presenceOf(key, span);
  if (presence === "either") return set(call);
  // A touch still finds a value whose tag was deleted.
  const isRight = isFound === (presence === "present") || (isFound && session.happened.has("deleteTag"));
  must(isRight, `"${key}" was ${presence}, and a touch at ${cache.self} said ${isFound}`);
  if (presence === "present") session.model.extend(key, ttlMs, span);
  return false;
}

async function remaining({ session, cache, part, key }: Call): Promise<boolean> {
  const [leftMs, span] = await timed(session, () => part.remainingMs(key));
  const entry = session.model.entryOf(key);
  requireFound(session, key, leftMs === undefined ? undefined : (entry?.value ?? ""), span, "remainingMs");
  if (leftMs === undefined || entry === undefined) return false;
  const [leastMs, mostMs] = [entry.sureUntilMs - span.untilMs - 1, entry.goneFromMs - span.fromMs];
  const isRight = leftMs >= leastMs && leftMs <= mostMs;
  must(isRight, `"${key}" had ${leastMs} to ${mostMs} ms left, and ${cache.self} said ${leftMs} ms`);
  return false;
}

async function getOrLoad(call: Call): Promise<boolean> {
  const { session, draw, cache, part, key, value, ttlMs } = call;
  const options = { ttlMs, waitForOthersMs: draw.pick("wait", [0, 100]), whenUnavailable: "fail" } as const;
  const way = draw.int("way", 0, 5);
  const [found, span] = await timed(session, () => load(way, part, key, () => value, options));
  must(found !== undefined, `a load of "${key}" at ${cache.self} gave nothing`);
  requireFound(session, key, found === value ? undefined : found, span, `a load at ${cache.self}`);
  if (found !== value) return false;
  // Where the old value had not ended for all owners, either may stay.
  if (session.model.presenceOf(key, span) === "either") return set(call);
  session.model.write(key, value, ttlMs, span);
  return true;
}

async function update(call: Call): Promise<boolean> {
  const { session, cache, part, key, value, ttlMs } = call;
  const isPlain = !session.world.events.includes("deleteTag");
  if (session.world.policy !== "paxos" || !isPlain) return set(call);
  let found: unknown;
  const change = (present: unknown): string => {
    found = present;
    return value;
  };
  const [written, span] = await timed(session, () => part.update(key, change, ttlMs));
  requireFound(session, key, found, span, `an update at ${cache.self}`);
  must(written === value, `an update wrote ${valueText(value)}, and returned ${valueText(written)}`);
  session.model.write(key, value, ttlMs, span);
  return true;
}

const OPERATIONS: Readonly<Record<string, KeyOperation>> = {
  get,
  set,
  delete: remove,
  touch,
  remaining,
  getOrLoad,
  update,
};
const NAMES = ["get", "get", "set", ...Object.keys(OPERATIONS)];

/** Owners confirm a near copy after the read that has made it. */
async function awaitCopies({ clock, world }: Session): Promise<void> {
  await clock.sleep(ms(1 + 4 * world.latencyMs));
}

const valueOf = ({ world }: Session, name: string): string => name.padEnd(world.valueLength, ".");

/**
 * Some keys get an operation each, at the same time and through any nodes.
 *
 * @param step names the values
 * @returns the keys that have changed
 */
export async function useKeys(session: Session, draw: Draw, step: number): Promise<readonly string[]> {
  const keys = draw.shuffle("keys", session.world.keys).slice(0, draw.pick("count", [1, 1, 3]));
  const changed = await Promise.all(
    keys.map(async (key) => {
      const own = draw.at(key);
      const name = own.pick("operation", NAMES);
      const cache = drawNode(session, own);
      const [value, ttlMs] = [valueOf(session, `${step} ${key}`), own.pick("ttl", TTLS_MS)];
      const call = { session, draw: own, cache, part: partOf(session, cache), key, value, ttlMs };
      session.trail.push(`${name} "${key}" at ${cache.self}`);
      // A node sees at once what it has written, also if it had a near copy.
      const readsAround = own.uniform("again") < 0.5;
      if (readsAround && session.world.hasNear) {
        await get(call);
        await awaitCopies(session);
      }
      const hasChanged = await (OPERATIONS[name] as KeyOperation)(call);
      if (hasChanged && readsAround) await get(call);
      return hasChanged ? [key] : [];
    }),
  );
  return changed.flat();
}

/** Writes all keys with one call. */
export async function setAll(
  session: Session,
  cache: Cache,
  step: number,
  ttlMs: number,
): Promise<readonly string[]> {
  const entries = session.world.keys.map((key) => [key, valueOf(session, `${step} ${key}`)] as const);
  session.trail.push(`setMany at ${cache.self}`);
  const [written, span] = await timed(session, () => partOf(session, cache).setMany(entries, ttlMs));
  for (const [key, value] of entries) {
    const end = written.get(key);
    if (end?.status === "failed") throw end.error;
    session.model.write(key, value, ttlMs, span);
  }
  return session.world.keys;
}

/** Reads all keys with one call, twice, since the first may only make near copies. */
export async function getAll(session: Session, cache: Cache): Promise<void> {
  const { world } = session;
  session.trail.push(`getMany at ${cache.self}`);
  for (let times = world.hasNear ? 2 : 1; times > 0; times--) {
    const [found, span] = await timed(session, () => partOf(session, cache).getMany(world.keys));
    for (const key of world.keys) {
      const end = found.get(key);
      if (end?.status === "unavailable" || end?.status === "refused") throw end.error;
      requireFound(
        session,
        key,
        end?.status === "hit" ? end.value : undefined,
        span,
        `getMany at ${cache.self}`,
      );
    }
    if (times > 1) await awaitCopies(session);
  }
}

/** A node that reaches nobody may fail, and must not make up an answer from what it holds. */
export async function getCutOff(session: Session, draw: Draw): Promise<void> {
  const { world, cluster, cutOff } = session;
  if (cutOff === null) return;
  const key = draw.pick("key", world.keys);
  const part = partOf(session, cluster.cacheOf(cutOff));
  session.trail.push(`get "${key}" at ${cutOff}`);
  const [{ value, error }, span] = await timed(session, () =>
    endOf(part.get(key, { deadlineMs: CUT_OFF_MS })),
  );
  if (error === null) requireFound(session, key, value, span, `a get at ${cutOff}, which is cut off,`);
  else if (!(error instanceof UnavailableError)) throw error;
}

/** Goes through the pages of all keys. */
export async function listAll(session: Session, draw: Draw): Promise<void> {
  const { world, model } = session;
  const cache = drawNode(session, draw);
  const options = { namespace: world.namespace, count: draw.pick("count", [1, 2, 100]) };
  session.trail.push(`listKeys at ${cache.self}`);
  const [listed, span] = await timed(session, async () => {
    const keys: string[] = [];
    for (let from: number | null = 0; from !== null;) {
      const page = await cache.listKeys({ ...options, from });
      keys.push(...page.keys);
      from = page.next;
    }
    return keys;
  });
  const missing = world.keys.find(
    (key) => model.presenceOf(key, span) === "present" && !listed.includes(key),
  );
  must(missing === undefined, `"${missing}" had a value, and was on no page of ${cache.self}`);
  // A node that has missed a change lists what it holds.
  if (session.happened.has("cut")) return;
  const gone = listed.find((key) => model.presenceOf(key, span) === "absent");
  must(gone === undefined, `"${gone}" had no value, and was on a page of ${cache.self}`);
}
