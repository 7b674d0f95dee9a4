/**
 * Calls that begin together in a namespace have their own deadlines, shorter or longer than the usual one, while the network fails
 * at some step. Each one has all of its time and no more, and the namespace counts it once.
 */
import { IndeterminateError, type Namespace, UnavailableError } from "../../../../../src/index.ts";
import type { Pick } from "../../drawn-messages.ts";
import { endOf, must } from "../../errand.ts";
import { named } from "../node-states.ts";
import { LIFE_MS, QUIET } from "../settings.ts";
import { inTimedCluster, oneOf, POLICIES, type TimedCluster } from "../timed-cluster.ts";
import { createLinks } from "../watched-links.ts";
import { LOADS, OTHER_WRITES, type PartCall, READS, storesOf } from "./part-calls.ts";
import { drawNamespace, GUEST, WITH_GUEST } from "./places.ts";
import { growthOf, mustBeSame } from "./same.ts";

const ONE_WAY_MS = 5;
const USUAL_MS = 60;
const DEADLINES_MS = [undefined, 10, 27, 43, 90];

const COUNTED_READS = {
  ...READS,
  remainingMs: ((part, key, options) => part.remainingMs(key, options)) as PartCall,
};

/** Returns what is wrong, or null. */
export function checkOwnDeadlines(pick: Pick): Promise<string | null> {
  const [links, policy] = [createLinks(0), oneOf(pick, POLICIES)];
  const options = {
    policy,
    ...WITH_GUEST,
    timing: { ...QUIET, deadlineMs: USUAL_MS },
    connect: links.connect,
  };
  const calls = Object.entries({ ...COUNTED_READS, ...LOADS, ...OTHER_WRITES, ...storesOf(policy) });
  return inTimedCluster(pick, options, async (cluster) => {
    const { caches, clock, pass } = cluster;
    for (const answeredTrips of [0, 1, 1 + pick(3)]) {
      links.delayOf = () => 0;
      const place = await drawNamespace(pick, caches);
      const part = place.at(named(caches, GUEST));
      // Otherwise the node may hear of a clearing only now.
      if (pick(2) === 0) await part.set("other", 0, LIFE_MS);
      await pass(1);
      const [before, lostMs] = [countsOf(part), clock.now().monoMs + answeredTrips * 2 * ONE_WAY_MS];
      links.delayOf = () => (clock.now().monoMs < lostMs ? ONE_WAY_MS : Infinity);
      const what = `nothing came after ${answeredTrips} round trips in ${place.text}`;
      const some = calls.filter(([name]) => !/Many|Load/.test(name));
      const counted = await Promise.all(some.map((call) => tryCall(pick, cluster, part, call, what)));
      const wanted = Object.fromEntries(
        counted.map((name) => [name, counted.filter((each) => each === name).length]),
      );
      mustBeSame(growthOf(before, countsOf(part)), growthOf({}, wanted), `${what}, and it counted`);
      const againMs = clock.now().monoMs + answeredTrips * 2 * ONE_WAY_MS;
      links.delayOf = () => (clock.now().monoMs < againMs ? ONE_WAY_MS : Infinity);
      await Promise.all(
        calls.filter((call) => !some.includes(call)).map((call) => tryCall(pick, cluster, part, call, what)),
      );
    }
  });
}

function countsOf(part: Namespace): Record<string, number> {
  const { hits, misses, getErrors, writes, writeErrors } = part.getStats();
  return { reads: hits + misses, getErrors, writes, writeErrors };
}

/** Returns the count to which the call adds. */
async function tryCall(
  pick: Pick,
  { clock }: TimedCluster,
  part: Namespace,
  [name, call]: [string, PartCall],
  what: string,
): Promise<string> {
  const isLoad = name in LOADS;
  // Without a deadline, each step of a load or of a call for many keys has the usual time.
  const deadlineMs = oneOf(pick, DEADLINES_MS.slice(isLoad || name.endsWith("Many") ? 1 : 0));
  const startMs = clock.now().monoMs;
  const { error } = await endOf(
    call(part, `${name} ${startMs}`, deadlineMs === undefined ? undefined : { deadlineMs }),
  );
  if (error !== null && !(error instanceof UnavailableError || error instanceof IndeterminateError))
    throw error;
  const [tookMs, limitMs] = [clock.now().monoMs - startMs, deadlineMs ?? USUAL_MS];
  const isInTime = tookMs <= limitMs + 1 && (error === null || tookMs >= limitMs);
  must(isInTime, `${what}, and ${name} with ${limitMs} ms ended after ${tookMs} ms with ${String(error)}`);
  if (name in COUNTED_READS) return error === null ? "reads" : "getErrors";
  return error === null ? "writes" : "writeErrors";
}
