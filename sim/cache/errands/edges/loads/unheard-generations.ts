/** A node reaches the owners of keys, while its questions for the generations of namespaces and tags are lost. */
import { LoadError, type Namespace, UnavailableError } from "../../../../../src/index.ts";
import type { Pick } from "../../drawn-messages.ts";
import { endOf, must } from "../../errand.ts";
import { load, lookUpOrLoad } from "../../ways-to-load.ts";
import { Gate } from "../held-frames.ts";
import { named } from "../node-states.ts";
import { KEY, LIFE_MS, QUIET } from "../settings.ts";
import { inTimedCluster, oneOf, POLICIES, type TimedCluster } from "../timed-cluster.ts";
import { isOfGeneration, LOADS, READS } from "./part-calls.ts";
import { drawNamespace, GUEST, type NamedPlace, WITH_GUEST } from "./places.ts";
import { mustBeSame } from "./same.ts";

const TIMING = { ...QUIET, deadlineMs: 100, retryMs: 10, retryMsMax: 10 };
const LOST_MS = 45;

interface Scene extends TimedCluster {
  readonly pick: Pick;
  readonly place: NamedPlace;
  /** That of the node which asks in vain. */
  readonly part: Namespace;
  readonly lose: (isLost: boolean) => void;
}

/** Returns what is wrong, or null. */
export function checkUnheardGenerations(pick: Pick): Promise<string | null> {
  const gate = new Gate();
  const options = { policy: oneOf(pick, POLICIES), ...WITH_GUEST, timing: TIMING, connect: gate.connect };
  function lose(isLost: boolean): void {
    gate.rule = isLost ? (from, _to, message) => from === GUEST && isOfGeneration(message) : null;
  }
  return inTimedCluster(pick, options, async (cluster) => {
    const place = await drawNamespace(pick, cluster.caches);
    const scene = { ...cluster, pick, place, part: place.at(named(cluster.caches, GUEST)), lose };
    await scene.part.get(KEY);
    for (const fate of ["lasts", "ends", "is replaced"] as const) await readLate(scene, fate);
    await loadBlindly(scene);
    await doubtTags(scene);
    await pauseBlindly(scene);
  });
}

/** The answer comes at last. Each read tells what is true then, and counts once. */
async function readLate(scene: Scene, fate: "lasts" | "ends" | "is replaced"): Promise<void> {
  const { pick, caches, clock, pass, place, part, lose } = scene;
  const [key, writer] = [`it ${fate}`, place.at(caches[0])];
  const lifeMs = fate === "lasts" ? LIFE_MS : 10 + pick(LOST_MS - 10);
  let endMs = clock.now().monoMs + lifeMs;
  await writer.set(key, oneOf(pick, [null, "old"]), lifeMs);
  const before = part.getStats();
  const what = `a read in ${place.text} found a value that ${fate} while the read waits, and`;
  lose(true);
  const reads = Object.entries({ ...READS, ...LOADS }).map(async ([name, read]) => {
    const found = await read(part, key);
    const isRight = fate === "is replaced" ? found === "new" : (found === undefined) === (fate === "ends");
    must(isRight, `${what} ${name} gave ${String(found)}`);
  });
  const times = [part.remainingMs(key), part.read(key).then(({ remainingMs }) => remainingMs)].map(
    async (told) => {
      const toldMs = (await told) ?? 0;
      mustBeSame(toldMs, Math.max(0, endMs - clock.now().monoMs), `${what} the time that it had left was`);
    },
  );
  async function meanwhile(): Promise<void> {
    await pass(5);
    if (fate === "is replaced") {
      endMs = clock.now().monoMs + LIFE_MS;
      await writer.set(key, "new", LIFE_MS);
    }
    await pass(LOST_MS - 5);
    lose(false);
  }
  await Promise.all([...reads, ...times, meanwhile()]);
  const [{ hits, misses }, count] = [part.getStats(), reads.length + times.length];
  const counted = [hits - before.hits, misses - before.misses];
  mustBeSame(counted, fate === "ends" ? [0, count] : [count, 0], `${what} the hits and misses were`);
}

/** No answer comes. Each call asks its loader and stores nothing, unless it must read the cache. */
async function loadBlindly({ pick, caches, place, part, lose }: Scene): Promise<void> {
  const what = `a node could not ask whether ${place.text} was cleared, and`;
  const options = {
    ttlMs: oneOf(pick, [LIFE_MS, () => LIFE_MS]),
    negativeTtlMs: LIFE_MS,
    staleMs: pick(2) * LIFE_MS,
  };
  lose(true);
  for (const value of [undefined, "first", "second", undefined]) {
    const result = await lookUpOrLoad(pick(2), part, KEY, () => value, options);
    const wanted =
      value === undefined ? { status: "negative" } : { status: "loaded", value, isStored: false };
    mustBeSame(result, wanted, `${what} a load gave`);
  }
  const { error } = await endOf(load(pick(6), part, KEY, () => "third", { whenUnavailable: "fail" }));
  must(error instanceof UnavailableError, `${what} a load with "fail" ended with ${String(error)}`);
  lose(false);
  mustBeSame(await place.at(oneOf(pick, caches)).lookup(KEY), { status: "miss" }, `${what} its loads left`);
}

/** A tag is deleted while its value is being loaded. A later caller who must read the cache does not get that value. */
async function doubtTags({ pick, caches, pass, lose }: Scene): Promise<void> {
  const [guest, tags] = [named(caches, GUEST), ["tag"]];
  lose(true);
  const [, { value }] = await Promise.all([
    load(pick(6), guest, KEY, () => pass(3 * TIMING.deadlineMs).then(() => "old"), { tags }),
    pass(2 * TIMING.deadlineMs)
      .then(() => caches[0].deleteTag("tag"))
      .then(() => endOf(load(pick(6), guest, KEY, () => "new", { tags, whenUnavailable: "fail" }))),
  ]);
  must(
    value !== "old",
    `a node could not ask for a deleted tag, and a call with "fail" shared a load from before`,
  );
  lose(false);
}

/** The source gets its pause also while the node reaches nobody. */
async function pauseBlindly({ pick, caches, network, place, part }: Scene): Promise<void> {
  const parts = [part, named(caches, GUEST)];
  const ask = (loader: () => unknown) =>
    Promise.all(parts.map((each) => endOf(load(pick(6), each, "paused", loader, { pauseMs: LIFE_MS }))));
  const cutOff = (): void => network.cut([GUEST], WITH_GUEST.members);
  if (pick(2) === 0) cutOff();
  await ask(() => Promise.reject(new Error("the source is down")));
  cutOff();
  for (const { value, error } of await ask(() => "a value")) {
    must(
      error instanceof LoadError,
      `a node was cut off in a pause, in or beside ${place.text}, and a call gave ${String(value ?? error)}`,
    );
  }
}
