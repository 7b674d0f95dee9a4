/** Whether a get says where its value was: on the node itself, or only on others. */
import { formatVersion, type Version } from "../../../src/base/version.ts";
import type { Found, Policy } from "../../../src/policies/policy.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { evicts } from "../adapter/cache-settings.ts";
import { onResult, type Report, wrapped } from "./watching.ts";

/** The policies whose nodes read what they hold themselves too. Elsewhere a read may be the business of a primary. */
const READS_ITSELF: ReadonlySet<string> = new Set(["abd", "quorum", "paxos"]);

/** The same policy, which reports nodes that name the wrong place. */
export function checkingSources(
  policy: Policy,
  plan: Pick<Plan, "changes" | "thresholds">,
  report: Report,
): Policy {
  /** Whether a value may come and go again while it is read. */
  const mayLeave = plan.changes !== undefined || evicts(plan);
  return wrapped(policy, (kit) => {
    const node = policy.create(kit);
    return {
      ...node,
      get(operation) {
        const { key } = operation;
        const before = heldIn(kit, key);
        const { epoch } = kit.membership;
        return onResult(node.get(operation), (found) => {
          // What has come meanwhile may have been read or not.
          if (found === null || found.version === null || heldIn(kit, key) !== before) return;
          if (before === null && (mayLeave || kit.membership.isFlushed(key, epoch))) return;
          const problem = problemOf(policy, found, before);
          if (problem !== null) report(`${kit.self} found "${key}" ${problem}`);
        });
      },
    };
  });
}

function heldIn({ state }: Pick<PolicyKit, "state">, key: string): Version | null {
  return state.deref().records.get(key)?.version ?? null;
}

function problemOf(
  { name }: Pick<Policy, "name">,
  { source, version, heldAs }: Found,
  held: Version | null,
): string | null {
  const found = heldAs === undefined ? version : formatVersion(heldAs);
  const isHeld = held !== null && formatVersion(held) === found;
  if (source === "local" && !isHeld) return `"local", and did not hold it`;
  return source === "remote" && isHeld && READS_ITSELF.has(name) ? `"remote", and held it itself` : null;
}
