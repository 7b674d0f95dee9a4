/**
 * Eviction may remove a value at any time, but only once: after a client has missed the value, no client may find it again.
 * The `evictable` mode of the register check does not fit here, because it makes no allowance for clock skew at expiry.
 */
import { inTimeOrder } from "../../engine/check/certificate.ts";
import { checkKeys, type Counterexample, defineInvariant } from "../../engine/check/counterexample.ts";
import { effectEndUs, expiryAllowanceUs } from "../../engine/check/operation-times.ts";
import { isHit } from "../../engine/check/sessions/session-reads.ts";
import { placed, quoted } from "../../engine/check/wording.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { Invariant } from "../../engine/contract/invariant.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import { evicts } from "../adapter/cache-settings.ts";

/** Adds this rule to an invariant that ignores misses where nodes evict. Earlier releases do not follow it. */
export function withFinalMisses(invariant: Invariant): Invariant {
  return defineInvariant({
    ...invariant,
    check(run) {
      const violations = invariant.check(run);
      if (violations.length > 0 || !evicts(run.plan) || run.plan.releases !== undefined) return violations;
      return checkKeys(run.history, (operations) => findReturn(operations, expiryAllowanceUs(run)));
    },
  });
}

function findReturn(operations: readonly Operation[], allowanceUs: number): Counterexample | null {
  const misses = operations.filter(
    ({ kind, result, value }) => kind === "get" && result === "ok" && value === null,
  );
  const hitsByValue = groupBy(operations.filter(isHit), ({ value }) => value ?? "");
  for (const write of operations) {
    const hits = write.kind === "set" ? hitsByValue.get(write.value ?? "") : undefined;
    if (hits === undefined) continue;
    const first = hits.reduce((best, hit) => (hit.returnUs < effectEndUs(best) ? hit : best), write);
    const last = hits.reduce((best, hit) => (hit.callUs > best.callUs ? hit : best));
    // Machines whose clocks differ may disagree on whether the value has expired.
    const untilUs = Math.min(last.callUs, write.callUs + 1000 * (write.ttlMs ?? Infinity) - allowanceUs);
    const miss = misses.find(({ callUs, returnUs }) => callUs > effectEndUs(first) && returnUs < untilUs);
    if (miss === undefined) continue;
    return {
      summary:
        `${quoted(write.value ?? "")} came back in ${quoted(write.key)}: ` +
        `${placed(miss)} found nothing, yet ${placed(last)} found the value later`,
      operations: inTimeOrder([...new Set([write, first, miss, last])]),
    };
  }
  return null;
}
