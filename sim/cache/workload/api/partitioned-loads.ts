/** Loads on a node that knows that it can reach nobody. */
import { ms } from "@phyxius/clock";
import type { Cache } from "../../../../src/index.ts";
import { endOf, type ApiCall, API_NAMESPACE, must } from "./api-call.ts";
import { load } from "./load-methods.ts";

/** How long the loader may have to wait, and how often it is looked whether others are back. */
const SOON_MS = 20;
const LOOK_MS = 5;

/** Whether no key can be read here, since all others are known to be gone. */
function isCutOff(cache: Cache): boolean {
  const { nodes, replicationFactor } = cache.getStateSnapshot();
  const others = cache.members().members.filter(({ id }) => id !== cache.self);
  return replicationFactor > 1 && others.every(({ id }) => nodes.get(id)?.isSuspected === true);
}

/** Nobody waits for replicas that are known to be gone, so the source is asked at once. */
export async function loadWhenCutOff({ cache, clock, id, number, left }: ApiCall): Promise<void> {
  if (!isCutOff(cache)) return;
  let isAsked = false;
  const loader = (): string => {
    isAsked = true;
    return id;
  };
  const part = number % 2 === 0 ? cache.namespace(API_NAMESPACE) : cache;
  // Only of keys that are in a namespace: those of others are read as clients write them when the run ends.
  const tags = number % 4 === 0 ? { tags: [`alone ${id}`] } : {};
  const loading = endOf(load(number, part, `alone ${id}`, loader, { ...tags, ...left() }));
  for (let waitedMs = 0; waitedMs < SOON_MS; waitedMs += LOOK_MS) {
    await clock.sleep(ms(Math.min(LOOK_MS, left().deadlineMs)));
    if (isAsked || !isCutOff(cache)) return;
  }
  must(false, `a loader was not called within ${SOON_MS} ms, though all owners were known to be gone`);
  await loading;
}
