/**
 * Checks that an expired, invalidated or cleared value never reappears, even if clocks are changed
 * afterwards.
 */
import { ms } from "@phyxius/clock";
import type { Namespace } from "../../../../src/index.ts";
import { API_NAMESPACE, type ApiCall, choiceOf, FOREVER_MS, must, repeated } from "./api-call.ts";
import { SHORT_MS, STALE_MS, waitForEnd } from "./known-key.ts";
import { lookUpOrLoad } from "./load-methods.ts";

const ENDED = "ended";
const KEPT = "kept";
/** The number of times that the key is checked. Clocks may be changed in the pauses between the checks. */
const LOOKS = 3;
const PAUSE_MS = 50;
/** The key is checked again only if more than this much time remains before the call's deadline. */
const LOOK_MS = 100;

/**
 * The ways to write the key and make its value disappear. Each returns false if it is unknown whether the
 * value was stored.
 */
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
    // Read the key only after listing and counting, because a read checks the time and would make the node
    // notice a clock change.
    const { value } = await cache.namespace(namespace).read(ENDED, left());
    must(value === undefined, `"${String(value)}" was read ${after}`);
  }
}
