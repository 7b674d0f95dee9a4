/** What has ended is found by nobody, in whichever way it has ended, and whatever clocks show since. */
import { ms } from "@phyxius/clock";
import type { Namespace } from "../../../../src/index.ts";
import { API_NAMESPACE, type ApiCall, choiceOf, FOREVER_MS, must, repeated } from "./api-call.ts";
import { SHORT_MS, STALE_MS, waitForEnd } from "./known-key.ts";
import { lookUpOrLoad } from "./load-methods.ts";

const ENDED = "ended";
const KEPT = "kept";
/** How often it is looked for, and the pause in between, in which clocks may be set. */
const LOOKS = 3;
const PAUSE_MS = 50;
/** A look needs some time, or says nothing. */
const LOOK_MS = 100;

/** Each writes the key once, and lets its value end. Returns false if nobody can know whether it was stored. */
const ENDS: readonly ((apiCall: ApiCall & { readonly part: Namespace }) => Promise<boolean>)[] = [
  async function expired({ clock, part, id, left }) {
    await part.set(ENDED, id, SHORT_MS, left());
    await waitForEnd({ clock, left });
    return true;
  },

  async function stale({ clock, part, id, number, left }) {
    const times = { ttlMs: SHORT_MS, staleMs: STALE_MS };
    const loaded = await lookUpOrLoad(number, part, ENDED, () => id, { ...times, ...left() });
    await waitForEnd({ clock, left });
    return loaded.status === "loaded" && loaded.isStored;
  },

  async function untagged({ cache, part, id, left }) {
    const tag = `end of ${id}`;
    await part.set(ENDED, id, FOREVER_MS, { tags: [tag], ...left() });
    await cache.deleteTag(tag, left());
    return true;
  },

  async function cleared({ part, id, left }) {
    await part.set(ENDED, id, FOREVER_MS, left());
    await part.clear(left());
    return true;
  },
];

export async function ended(apiCall: ApiCall): Promise<void> {
  const { cache, clock, id, left } = apiCall;
  const namespace = `${API_NAMESPACE} ended ${id}`;
  const part = cache.namespace(namespace);
  const end = choiceOf(ENDS, apiCall);
  if (!(await end({ part, ...apiCall }))) return;
  await part.set(KEPT, id, FOREVER_MS, left());
  for (let look = 0; look < LOOKS && left().deadlineMs > LOOK_MS; look++) {
    if (look > 0) await clock.sleep(ms(PAUSE_MS));
    const after = `after its value had ${end.name === "expired" ? "ended" : `been ${end.name}`}`;
    const { keys } = await repeated(left, (limit) => cache.listKeys({ namespace, ...limit }));
    must(!keys.includes(ENDED), `"${ENDED}" was listed ${after}`);
    must(keys.includes(KEPT), `"${KEPT}" was stored, and is not listed`);
    const count = await repeated(left, (limit) => cache.countKeys({ namespace, ...limit }));
    must(count <= 1, `"${ENDED}" was counted ${after}`);
    // Only then: whoever reads a value looks at the time, and notices that a clock was set.
    const { value } = await cache.namespace(namespace).read(ENDED, left());
    must(value === undefined, `"${String(value)}" was read ${after}`);
  }
}
