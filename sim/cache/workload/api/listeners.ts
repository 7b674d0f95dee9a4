/** Tests the notifications that a program receives from `followChanges`. */
import { ms } from "@phyxius/clock";
import { policyNames } from "../../../../src/policies/index.ts";
import { API_NAMESPACE, type ApiCall, entriesOf, failKnown, FOREVER_MS, must } from "./api-call.ts";
import { copiesOf } from "./judged-by-invariants.ts";
import type { Heard } from "./outside-copies.ts";
import { askHolders } from "./peer-programs.ts";

const KEYS = ["a", "b", "c", "d"];
const LOOK_MS = 10;
/** In the absence of faults, a node sends its next notification within this time. */
const QUIET_MS = 500;
/**
 * The policies that may repeat a write under a new version: `paxos` after a higher ballot, and `multi-paxos`
 * after a leader change.
 */
const REPEATING: ReadonlySet<string> = new Set(["paxos", "multi-paxos"]);

/** A user-supplied policy may also repeat writes, and on real processes the policy is unknown. */
function mayRepeatWrites(policy: string | null): boolean {
  return policy === null || REPEATING.has(policy) || !policyNames.includes(policy);
}

/**
 * Checks that each replica of a key reports its changes, unless the replica signals that everything may have
 * changed.
 */
export async function listen(apiCall: ApiCall): Promise<void> {
  const { cache, clock, id, left } = apiCall;
  const namespace = `${API_NAMESPACE} told to ${id}`;
  const part = cache.namespace(namespace);
  const copies = copiesOf(apiCall);
  while (!(await copies.isFollowing())) await clock.sleep(ms(Math.min(LOOK_MS, left().deadlineMs)));

  /** Waits for an expected notification. Returns false if it has not arrived and a fault may have lost it. */
  async function hears(heard: Heard, what: string, isSo: () => boolean): Promise<boolean> {
    const sinceMs = clock.now().monoMs;
    while (!heard.isAll && !isSo()) {
      const quietMs = clock.now().monoMs - Math.max(sinceMs, copies.heardMs);
      if (!apiCall.isCalm && quietMs > LOOK_MS) return false;
      must(quietMs <= QUIET_MS, `a program that follows changes has not heard ${what}`);
      await clock.sleep(ms(Math.min(LOOK_MS, left().deadlineMs)));
    }
    return true;
  }

  const heard = copies.hear(namespace);
  const changesOf = (key: string) => heard.changes.filter((change) => change.key === key);
  const written = await part.setMany(entriesOf(KEYS, id), FOREVER_MS, left());
  const holders = await askHolders(apiCall, namespace);
  for (const key of KEYS) {
    const count = holders.filter(({ keys }) => keys.includes(key)).length;
    const what = `from all ${count} nodes that hold it that "${key}" was written`;
    if (!(await hears(heard, what, () => changesOf(key).length >= count))) return;
    const { version } = await part.read(key, left());
    // An unacknowledged write may have reached only nodes outside the read's quorum.
    if (version === null && written.get(key)?.status === "failed") continue;
    // If the policy repeats a write under a new version, some node may still report the version of an earlier
    // attempt.
    const isAttempt = (other: string): boolean =>
      mayRepeatWrites(apiCall.policy) && parseInt(other) < parseInt(version ?? "");
    const others = changesOf(key).filter(
      (change) => (change.version !== version && !isAttempt(change.version)) || !change.hasValue,
    );
    must(
      others.length === 0,
      `"${key}" has the version ${version}, and ${JSON.stringify(others[0])} was told`,
    );
    const hasLast = () => changesOf(key).some((change) => change.version === version);
    if (count > 0 && !hasLast() && !(await hears(heard, `of the version ${version} of "${key}"`, hasLast)))
      return;
  }
  const [first = ""] = KEYS;
  await part.delete(first, left());
  const isGone = () => changesOf(first).some(({ hasValue }) => !hasValue);
  if (!(await hears(heard, `that "${first}" was deleted`, isGone))) return;
  const later = copies.hear(namespace);
  await part.clear(left());
  await hears(later, "that a namespace was cleared", () => false);
}

/** Most changes are reported within this time. */
const NOTIFICATION_MS = 30;

/**
 * Checks that no notification arrives after a program unsubscribes from changes. Some programs unsubscribe at
 * the first change, although more may be in the same batch. The others unsubscribe later.
 */
export async function follow({ cache, clock, id, number, left }: ApiCall): Promise<void> {
  const part = cache.namespace(`${API_NAMESPACE} followed by ${id}`);
  const endsAtOnce = number % 2 === 0;
  let end: (() => void) | null = null;
  let isOver = false;
  let late = 0;

  function stop(): void {
    if (end === null || isOver) return;
    end();
    isOver = true;
  }

  const following = cache.followChanges(() => {
    if (isOver) late++;
    else if (endsAtOnce) stop();
  });
  const begun = following.then((endFollowing) => {
    end = endFollowing;
  }, failKnown);
  const write = () => part.setMany(entriesOf(KEYS, id), FOREVER_MS, left());
  try {
    // Subscribing waits for unresponsive machines, so limit the wait.
    await Promise.race([begun, clock.sleep(ms(Math.ceil(left().deadlineMs / 2)))]);
    await write();
    await clock.sleep(ms(Math.min(NOTIFICATION_MS, left().deadlineMs)));
    stop();
    await write();
    await clock.sleep(ms(Math.min(NOTIFICATION_MS, left().deadlineMs)));
  } finally {
    void begun.then(stop);
  }
  must(late === 0, `a program that had ended following heard of ${late} more changes`);
}
