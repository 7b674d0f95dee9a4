/**
 * Frees the values of namespaces that were cleared. Nobody finds them any more, but without an expiry they would stay for ever.
 * Only a large store knows which generations it holds, and only there does this run.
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

/** So many generations are looked up in one round. */
const ASKED_MAX = 16;

export function freeEndedGenerations(
  node: OperationHost,
  generations: Generations,
  { expiryMs, deadlineMs }: Timing,
): void {
  const { clock, state, store, counts, steps, membership, operations } = node;
  /** By prefix. They are freed a round later, when the operations that began in them are over. */
  let ended = new Set<string>();
  let unasked: string[] = [];

  async function lookUp(prefix: string): Promise<void> {
    const { namespace, generation = "" } = namedKeyOf(prefix) ?? {};
    if (namespace === undefined) return;
    const group = generationKeyOf(namespace);
    // A replica would have heard of a clearing.
    if (membership.mayHold(group) && !state.deref().records.has(group)) return;
    try {
      const present = await generations.now(group, deadlineMs, false);
      // The text of a version begins with its counter.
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
      for (const prefix of unasked.splice(-ASKED_MAX)) void lookUp(prefix);
    });
    operations.onEnd(() => timer.cancel());
  });
}
