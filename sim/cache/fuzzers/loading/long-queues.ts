/**
 * With `waitForOthersMs`, a node waits while another one loads, for its own time at most, and never for a load
 * that is over.
 */
import type { Cache, KeyedOperations, LoadOptions } from "../../../../src/index.ts";
import { endOf, must } from "../../workload/api/api-call.ts";
import { load, lookUpOrLoad } from "../../workload/api/load-methods.ts";
import { named } from "../harness/node-states.ts";
import { TTL_MS, QUIET } from "../harness/settings.ts";
import { inTimedCluster, POLICIES, type TimedCluster } from "../harness/timed-cluster.ts";
import { createLinks, type Links } from "../harness/watched-links.ts";
import { oneOf, shuffled, type RandomInt } from "../harness/random.ts";
import { drawPlace, GUEST, type Place, WITH_GUEST } from "./places.ts";
import { mustBeSame } from "./same.ts";

const RETRY_MS = 400;
const TIMING = { ...QUIET, retryMs: RETRY_MS, retryMsMax: RETRY_MS };
/** All messages before or after a load take less. */
const SOON_MS = 25;
const PATIENT = { waitForOthersMs: 4000, ttlMs: TTL_MS };
/** What becomes of a value that another node waits for. */
const FATES = ["stored", "deleted", "untagged"] as const;

type Fate = (typeof FATES)[number];

interface Scene extends TimedCluster {
  readonly pick: RandomInt;
  readonly place: Place;
  readonly links: Links;
}

/** Returns what is wrong, or null. */
export function checkLongLines(pick: RandomInt): Promise<string | null> {
  const links = createLinks(1);
  const options = { policy: oneOf(pick, POLICIES), ...WITH_GUEST, timing: TIMING, connect: links.connect };
  return inTimedCluster(pick, options, async (cluster) => {
    const scene = { ...cluster, pick, links, place: await drawPlace(pick, cluster.caches) };
    await Promise.all([
      leaveLine(scene),
      refreshInLine(scene),
      ...FATES.map((fate) => findValue(scene, fate)),
    ]);
    await loseMessages(scene);
    await restartInTurn(scene);
  });
}

/** Returns when the loader was called, which fails after that time. */
async function failAfter(
  { pick, clock, pass, place }: Scene,
  cache: Cache,
  key: string,
  tookMs: number,
  options: LoadOptions = PATIENT,
): Promise<number> {
  let startMs = Infinity;
  async function loader(): Promise<never> {
    startMs = clock.now().monoMs;
    await pass(tookMs);
    throw new Error("the source is down");
  }
  await endOf(load(pick(6), place.at(cache), key, loader, options));
  return startMs;
}

function mustBeSoon(atMs: number, dueMs: number, what: string): void {
  must(
    atMs >= dueMs && atMs <= dueMs + SOON_MS,
    `${what} called its loader ${atMs - dueMs} ms after its turn had come`,
  );
}

/** The second in line gives up, and loads by itself. That changes nothing for the others. */
async function leaveLine(scene: Scene): Promise<void> {
  const { pick, caches, clock, pass } = scene;
  const [first, hasty, ...rest] = shuffled(pick, caches) as [Cache, Cache, ...Cache[]];
  const [key, tookMs, waitForOthersMs] = ["left line", oneOf(pick, [200, 200, 1700]), 30 + pick(50)];
  const hastyMs = clock.now().monoMs + SOON_MS + waitForOthersMs;
  const [firstMs, ownMs, ...restMs] = await Promise.all([
    failAfter(scene, first, key, tookMs),
    pass(SOON_MS).then(() => failAfter(scene, hasty, key, 10, { waitForOthersMs })),
    ...rest.map((cache) => pass(2 * SOON_MS).then(() => failAfter(scene, cache, key, SOON_MS))),
  ]);
  mustBeSoon(ownMs, hastyMs, `a node that waits ${waitForOthersMs} ms for others`);
  const what = `a load failed after ${tookMs} ms, one node had left the line, and another`;
  mustBeSoon(Math.min(...restMs), firstMs + tookMs, what);
  mustBeSoon(Math.max(...restMs), Math.min(...restMs) + SOON_MS, what);
}

/** Whoever has waited finds what is there by then. If that is nothing, it stores its own value. */
async function findValue({ pick, caches, pass, place }: Scene, fate: Fate): Promise<void> {
  const [first, next] = shuffled(pick, caches).map(place.at) as [KeyedOperations, KeyedOperations];
  const [key, options] = [fate, { ...PATIENT, tags: fate === "untagged" ? [fate] : [] }];
  async function meanwhile(): Promise<void> {
    if (fate === "deleted") await place.at(oneOf(pick, caches)).delete(key);
    if (fate === "untagged") await oneOf(pick, caches).deleteTag(fate);
  }
  const [, result] = await Promise.all([
    load(pick(6), first, key, () => pass(4 * SOON_MS).then(() => "first"), options),
    pass(SOON_MS).then(() => lookUpOrLoad(pick(2), next, key, () => "next", options)),
    pass(2 * SOON_MS).then(meanwhile),
  ]);
  const { value, version } = await next.read(key);
  const what = `a node waited for a value that was ${fate}, and`;
  mustBeSame(value, fate === "stored" ? "first" : "next", `${what} left`);
  const wanted = fate === "stored" ? ["first", version] : { status: "loaded", value, isStored: true };
  mustBeSame(result.status === "hit" ? [result.value, result.version] : result, wanted, `${what} got`);
}

/** A refresh that has waited for its turn ends the stale value, also if the source has none any more. */
async function refreshInLine({ pick, caches, pass, place }: Scene): Promise<void> {
  const [key, options] = ["stale", { ...PATIENT, ttlMs: 1, staleMs: TTL_MS }];
  const ask = (value: string | undefined) =>
    load(pick(6), place.at(oneOf(pick, caches)), key, () => value, options);
  await ask("old");
  for (const wanted of ["old", undefined]) {
    await pass(SOON_MS);
    mustBeSame(
      await ask(undefined),
      wanted,
      "the source of a stale value had nothing any more, and a call gave",
    );
  }
}

/** The node misses that it has its turn. It does not wait for itself then. */
async function loseMessages(scene: Scene): Promise<void> {
  const { pick, caches, clock, place, links } = scene;
  const guest = named(caches, GUEST);
  await place.at(guest).get("lost");
  const [startMs, lostMs] = [
    clock.now().monoMs,
    (place.name === undefined ? 3 : 5) + 2 * oneOf(pick, [0, 0, 1]),
  ];
  links.delayOf = (_from, to) => (to === GUEST && clock.now().monoMs === startMs + lostMs ? Infinity : 1);
  const waitedMs = (await failAfter(scene, guest, "lost", 1)) - startMs;
  must(
    waitedMs <= RETRY_MS + SOON_MS,
    `a node missed one answer, and called its loader after ${waitedMs} ms`,
  );
}

/** The node that was loading has started again, so nobody is loading. */
async function restartInTurn(scene: Scene): Promise<void> {
  const { pick, caches, clock, pass, place, network, restart } = scene;
  void failAfter(scene, named(caches, GUEST), "restarted", TTL_MS);
  await pass(SOON_MS);
  network.cut([GUEST], WITH_GUEST.members);
  const [back] = await restart([GUEST]);
  network.heal();
  await place.at(back as Cache).get("restarted", { deadlineMs: TTL_MS });
  await pass(RETRY_MS);
  const [startMs, next] = [clock.now().monoMs, named(caches, oneOf(pick, WITH_GUEST.members))];
  const nextMs = await failAfter(scene, next, "restarted", 1);
  mustBeSoon(nextMs, startMs, "a node restarted during its load, and another");
  const [backMs, laterMs] = await Promise.all([
    failAfter(scene, back as Cache, "restarted", 4 * SOON_MS),
    pass(SOON_MS).then(() => failAfter(scene, next, "restarted", 1)),
  ]);
  mustBeSoon(laterMs, backMs + 4 * SOON_MS, "a node loaded after its restart, and another");
}
