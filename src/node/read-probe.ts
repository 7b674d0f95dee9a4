/**
 * Checks whether a node can serve requests, by reading through its policy as a client would. Pings are not
 * enough, because a peer that has lost its disk responds to them but does not vote. These reads are not
 * counted in the statistics.
 */
import { inBackground } from "@phyxius/clock";
import { messageOf, StoreFullError } from "../base/errors.ts";
import { keyText } from "../base/key-names.ts";
import { lockKeyOf } from "../base/lock-record.ts";
import { after } from "../base/timers.ts";
import type { OperationSettings } from "../operations/host.ts";
import { explainEnd } from "../replication/operation.ts";
import type { CacheNode } from "./cache-node.ts";

/** Several rounds must fail in a row, because a single failure may be due to an election or a load spike. */
const FAILED_ROUNDS_MIN = 3;
const KEY_COUNT = 32;

/** Probes until the node stops. The returned function says why reads keep failing, or null if they do not. */
export function startReadProbe(node: CacheNode, timing: OperationSettings["timing"]): () => string | null {
  const { operations, policy, membership } = node;
  const clock = inBackground(node.clock);
  const keys = Array.from({ length: KEY_COUNT }, (_, index) => lockKeyOf(`readiness probe ${index}`));
  let readableKey = keys[0];
  let failedRounds = 0;
  let lastError = "";
  let isStopped = false;
  let timer = after(clock, timing.healthMs, () => void runRound());

  async function canRead(key: string): Promise<boolean> {
    const operation = operations.begin("get", key, timing.deadlineMs);
    try {
      await operations.run(operation, policy.get);
      return true;
    } catch (error) {
      lastError = messageOf(explainEnd(operation, error)).replace(`get of ${keyText(key)}`, "a test read");
      // A read that fails because the store is full still counts as a success, because clients must be able
      // to reach the node to delete keys.
      return error instanceof StoreFullError;
    }
  }

  /**
   * Returns one key for each set of replicas. The probe passes if any of them is readable, because a partial
   * outage affects all nodes and must not make them all unready.
   */
  function oneKeyPerPlacement(): readonly string[] {
    return [...new Map(keys.map((key) => [membership.ownersOf(key).join(), key])).values()];
  }

  async function runRound(): Promise<void> {
    const tried = readableKey === undefined ? oneKeyPerPlacement() : [readableKey];
    const results = await Promise.all(tried.map(canRead));
    readableKey = tried[results.indexOf(true)];
    failedRounds = readableKey === undefined ? failedRounds + 1 : 0;
    if (!isStopped) timer = after(clock, timing.healthMs, () => void runRound());
  }

  operations.onEnd(() => {
    isStopped = true;
    timer.cancel();
  });
  return () => (failedRounds < FAILED_ROUNDS_MIN ? null : lastError);
}
