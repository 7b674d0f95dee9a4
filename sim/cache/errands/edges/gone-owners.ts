/** The network has reported owners as gone. A load does not wait for them. */
import type { Pick } from "../drawn-messages.ts";
import { must } from "../errand.ts";
import { load } from "../ways-to-load.ts";
import { named } from "./node-states.ts";
import { FIVE, KEY, PATIENT, QUIET } from "./settings.ts";
import { inTimedCluster, oneOf, SAFE_POLICIES, shuffled } from "./timed-cluster.ts";
import { createLinks, ownersAmong } from "./watched-links.ts";

const SOON_MS = 50;

/** Returns what is wrong, or null. */
export function checkGoneOwners(pick: Pick): Promise<string | null> {
  const options = {
    policy: oneOf(pick, SAFE_POLICIES),
    nodes: FIVE,
    timing: QUIET,
    connect: createLinks(2).connect,
  };
  return inTimedCluster(pick, options, async ({ caches, network, clock, pass }) => {
    const gone = shuffled(pick, ownersAmong(FIVE)).slice(pick(2));
    const cache = named(
      caches,
      shuffled(pick, FIVE).find((node) => !gone.includes(node)),
    );
    await pass(10);
    const leave = (): void => gone.forEach((node) => network.leave(node));
    // They are gone already, or go while the first requests are on their way.
    if (pick(2) === 0) leave();
    else void pass(1).then(leave);
    const startMs = clock.now().monoMs;
    const value = await load(pick(6), cache, KEY, () => "loaded", PATIENT);
    const tookMs = clock.now().monoMs - startMs;
    must(
      value === "loaded" && tookMs < SOON_MS,
      `${gone.length} owners were gone, and a load took ${tookMs} ms`,
    );
  });
}
