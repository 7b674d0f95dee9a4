/** Single-key loads in the model test. They produce stale values and negative entries. */
import type { Cache, Loaded } from "../../../src/index.ts";
import { must } from "../../../sim/cache/workload/api/api-call.ts";
import { lookUpOrLoad } from "../../../sim/cache/workload/api/load-methods.ts";
import { countRecords, loading } from "./quiescence.ts";
import { ask, type Call, drawTags, overwrite, remove } from "./key-call.ts";
import type { Span } from "./model.ts";
import { eventually, nowMs, requireFound, type Session, valueText } from "./session.ts";

const STALES_MS = [0, 0, 400, 60_000, 60_000];
/** TTLs so short that the value is usually stale by the next step. */
const BRIEF_TTLS_MS = [20, 20, 150];
const NOTHING_SHARE = 0.25;

/**
 * Whether a load may skip storing its value, because its node suspects a peer or is catching up. Both require
 * an earlier fault, unless the nodes were not told that their cluster is new.
 */
function mayGiveUp({ happened, cutOff, world }: Session, cache: Cache): boolean {
  if (world.isStartGiven && cutOff === null && happened.size === 0) return false;
  const { nodes, catchUp } = cache.getStateSnapshot();
  return !catchUp.isDone || nodes.some(({ isSuspected }) => isSuspected);
}

/** Checks the result of a load that was served from the cache. */
function requireKept({ session, cache, key }: Call, loaded: Loaded<string>, span: Span): void {
  const { model } = session;
  const what = `a load at ${cache.self}`;
  if (loaded.status === "hit") return requireFound(session, key, loaded.value, span, what);
  const found = loaded.status === "negative" ? undefined : loaded.value;
  const isKept = model.keptOf(key, span) !== "absent" && model.entryOf(key)?.value === found;
  const isRight = isKept && model.presenceOf(key, span) !== "present";
  must(isRight, `${what} found "${key}" ${loaded.status}, with ${valueText(found)}`);
}

export async function getOrLoad(call: Call): Promise<boolean> {
  const { session, draw, cache, part, key, ttlMs, trouble } = call;
  const { model } = session;
  const value = draw.uniform("nothing") < NOTHING_SHARE ? undefined : call.value;
  const [tags, staleMs] = [drawTags(call), draw.pick("stale", STALES_MS)];
  const negativeTtlMs = draw.pick("negative", [150, 60_000]);
  const waitForOthersMs = draw.pick("wait", [0, 100]);
  const options = { ttlMs, staleMs, negativeTtlMs, tags, waitForOthersMs, whenUnavailable: "fail" } as const;
  const [wasImpatient, heldBefore] = [mayGiveUp(session, cache), countRecords(session, key)];
  let calls = 0;
  const loader = (): string | undefined => (calls++, value);
  // A load continues after its caller times out, so the key may change later.
  trouble?.doubt(key);
  const [loaded, answered] = await ask(call, (limit) =>
    lookUpOrLoad(draw.int("way", 0, 1), part, key, loader, { ...options, ...limit }),
  );
  const what = `a load of "${key}" at ${cache.self}`;
  const isStale = loaded.status === "stale";
  if (isStale || calls === 0) requireKept(call, loaded, answered);
  else {
    must(model.keptOf(key, answered) !== "present", `${what} asked the source for what the cache had`);
    const found = loaded.status === "loaded" ? loaded.value : undefined;
    must(found === value && loaded.status !== "hit", `${what} returned ${valueText(found)}`);
  }
  if (!isStale && calls === 0) return false;
  if (trouble !== null) return overwrite(call);
  if (isStale) await eventually(session, () => loading(session, cache.self));
  must(calls === 1, `${what} asked the source ${calls} times`);
  const span = { ...answered, untilMs: nowMs(session) };
  // If the old value had not expired on all replicas, either value may win.
  if (model.keptOf(key, span) === "either") return overwrite(call);
  // The loaded value may also go unstored if a replica has meanwhile purged the key's old record, because the
  // new value can then not be given a version above that record's.
  const isExcused = wasImpatient || mayGiveUp(session, cache) || countRecords(session, key) < heldBefore;
  const isStored = loaded.status === "loaded" ? loaded.isStored : !isExcused;
  must(isStored || isExcused, `${what} was not stored`);
  if (!isStored) return overwrite(call);
  if (value === undefined) model.write(key, value, negativeTtlMs, span, { tags });
  else model.write(key, value, ttlMs, span, { tags, staleMs });
  return value !== undefined;
}

/** Deletes the key, then loads it. Most keys have a value, so loads would otherwise rarely store anything. */
export async function loadAnew(call: Call): Promise<boolean> {
  const wasThere = await remove(call);
  const hasChanged = await getOrLoad({ ...call, ttlMs: call.draw.pick("brief", BRIEF_TTLS_MS) });
  return wasThere || hasChanged;
}
