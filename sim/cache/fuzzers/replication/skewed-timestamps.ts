/** `quorum` orders writes by wall clocks that differ. It refuses exactly the stamps that the docs name, and loses no confirmed write. */
import { type Cache, createCache, createInMemoryNetwork } from "../../../../src/index.ts";
import { endOf, FOREVER_MS, must } from "../../workload/api/api-call.ts";
import { type Shift, shifted } from "../harness/skew.ts";
import { hasRecord } from "../harness/node-states.ts";
import { createVirtualTime, type VirtualTime } from "../harness/virtual-time.ts";
import { KEY } from "../harness/settings.ts";
import { oneOf, shuffled, type RandomInt } from "../harness/random.ts";

const NODES = ["a", "b", "c"];
const REPAIR_MS = 20;
const FAR_MS = 20_000;

interface Scene extends VirtualTime {
  readonly pick: RandomInt;
  /** A story can set the clock of the first one alone. */
  readonly caches: readonly [Cache, Cache, Cache];
  readonly firstShift: Shift;
  /** How far ahead a stamp may be. */
  readonly aheadMs: number;
}

/** Returns what is wrong, or null. */
export async function checkWrongStamps(pick: RandomInt): Promise<string | null> {
  const [time, network] = [createVirtualTime(), createInMemoryNetwork({ nodes: NODES })];
  const firstShift = { wallMs: 0, monoMs: 0 };
  const [clockSkewMs, stampAheadMs] = [oneOf(pick, [0, 30]), oneOf(pick, [50, 500])];
  const options = { policy: "quorum", clockSkewMs, timing: { stampAheadMs, repairMs: REPAIR_MS } };
  const caches = shuffled(pick, NODES).map((node, place) =>
    createCache({
      ...options,
      transport: network.join(node),
      clock: place === 0 ? shifted(time.clock, firstShift) : time.clock,
      ttlMode: "relative",
    }),
  ) as [Cache, Cache, Cache];
  const scene = { ...time, pick, caches, firstShift, aheadMs: clockSkewMs + stampAheadMs };
  const problem = await time.drive(
    time.pass(1).then(() => oneOf(pick, [writeAtLimit, writeBehind, keepOwnTime, setAllBack])(scene)),
  );
  await time.drive(Promise.all(caches.map((cache) => cache.stop())));
  return problem === null ? null : `with ${JSON.stringify(options)}: ${problem}`;
}

/** Returns whether the cache confirms the write. If it does, every node must read the value. */
async function write({ caches }: Scene, writer: Cache, value: string): Promise<boolean> {
  if ((await endOf(writer.set(KEY, value, FOREVER_MS))).error !== null) return false;
  for (const cache of caches) {
    const found = await cache.get<string>(KEY);
    must(found === value, `${writer.self} confirmed "${value}", and then ${cache.self} read "${found}"`);
  }
  return true;
}

async function writeAtLimit(scene: Scene): Promise<void> {
  const { pick, caches, firstShift, aheadMs } = scene;
  const byMs = (firstShift.wallMs = aheadMs + pick(2));
  const isTaken = await write(scene, caches[0], "ahead");
  must(isTaken === byMs <= aheadMs, `owners ${isTaken ? "took" : "refused"} a write ${byMs} ms ahead`);
  if (isTaken) must(await write(scene, caches[1], "next"), "a write through a right clock failed");
}

/** A node whose clock is far behind may fail to write. It must not confirm a write that comes before an older one. */
async function writeBehind(scene: Scene): Promise<void> {
  const [behind, other] = scene.caches;
  scene.firstShift.wallMs = -FAR_MS;
  // A node accepts stamps from before a step back. So the other clocks go forward, and this one stays.
  scene.shift.wallMs = FAR_MS;
  must(await write(scene, other, "first"), "one wrong clock made a write through a right one fail");
  await write(scene, behind, "second");
}

/** Replicas refuse a write that is far ahead. They go on with their own time, also after they have read it. */
async function keepOwnTime(scene: Scene): Promise<void> {
  const [ahead, ...others] = scene.caches;
  scene.firstShift.wallMs = FAR_MS;
  must(!(await write(scene, ahead, "ahead")), `owners took a write ${FAR_MS} ms ahead`);
  must(!others.some((cache) => hasRecord(cache, KEY)), "an owner kept a write that it refused as ahead");
  await oneOf(scene.pick, scene.caches).get(KEY);
  await scene.pass(4 * REPAIR_MS);
  // Otherwise that node confirms what is ahead, and hides a wrong stamp.
  await ahead.stop();
  const { error } = await endOf(oneOf(scene.pick, others).set("other", 1));
  must(error === null, `a refused write made one of another key fail: ${String(error)}`);
}

/** Somebody sets all clocks back. New values still replace the old ones. */
async function setAllBack(scene: Scene): Promise<void> {
  const { pick, caches, shift } = scene;
  await scene.pass(1);
  const first = oneOf(pick, caches).set(KEY, "before", FOREVER_MS);
  // The other replicas hear of this write only after the step.
  shift.wallMs -= FAR_MS;
  await first;
  for (const cache of shuffled(pick, caches))
    must(await write(scene, cache, cache.self), "all clocks were set back, and a write failed");
}
