/**
 * Frees the values of cleared namespaces. Reads no longer find them, but those without an expiry would stay
 * in memory for ever. This runs only in large stores, because small ones do not track which generations they
 * hold.
 */
import { inBackground, ms } from "@phyxius/clock";
import { CacheError } from "../base/errors.ts";
import { generationKeyOf, namedKeyOf } from "../base/key-names.ts";
import type { Timing } from "../base/options.ts";
import { VALUES } from "../base/records/record-map.ts";
import { recordsOf } from "../base/state.ts";
import { prefixIn } from "../replication/key-counts.ts";
import type { Generations } from "./generations.ts";
import type { OperationHost } from "./host.ts";

const LOOKUPS_MAX = 16;

export function freeEndedGenerations(
  node: OperationHost,
  generations: Generations,
  { expiryMs, deadlineMs }: Timing,
): void {
  const { clock, state, store, counts, steps, membership, operations } = node;
  /**
   * The key prefixes of cleared generations. They are freed one round later, when operations that still use
   * them have ended.
   */
  let ended = new Set<string>();
  let unasked: string[] = [];

  async function lookUp(prefix: string): Promise<void> {
    const { namespace, generation = "" } = namedKeyOf(prefix) ?? {};
    if (namespace === undefined) return;
    const group = generationKeyOf(namespace);
    // Skip the lookup if this node is a replica of the key that records the namespace's clears and has no
    // such record. The namespace was then never cleared.
    if (membership.mayHold(group) && !state.deref().records.has(group)) return;
    try {
      const present = await generations.now(group, deadlineMs, false);
      // A formatted version starts with its counter, which `parseInt` extracts.
      if (present !== null && (generation === "" || Number.parseInt(generation, 10) < present.counter))
        ended.add(prefix);
    } catch (error) {
      if (!(error instanceof CacheError)) throw error;
    }
  }

  let isFreeing = false;
  function free(prefixes: ReadonlySet<string | null>): void {
    let from = 0;
    steps.run(() => {
      const { records, next } = recordsOf(state).page({ ...VALUES, from }, steps.recordsMax);
      store.freeValues(records.map(({ key }) => key).filter((key) => prefixes.has(prefixIn(key))));
      from = next ?? 0;
      return (isFreeing = next !== null);
    });
  }

  counts.onFirstNamespace(() => {
    const timer = inBackground(clock).interval(ms(Math.max(expiryMs, 2 * deadlineMs)), () => {
      if (isFreeing) return;
      if (ended.size > 0) {
        free(ended);
        ended = new Set();
        return;
      }
      if (unasked.length === 0) unasked = counts.prefixes();
      for (const prefix of unasked.splice(-LOOKUPS_MAX)) void lookUp(prefix);
    });
    operations.onEnd(() => timer.cancel());
  });
}
