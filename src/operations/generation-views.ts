/**
 * Tracks a namespace's current generation, as far as this node knows it, and provides the operations on that
 * generation's keys.
 */
import { generationKeyOf, prefixOf } from "../base/key-names.ts";
import { compareMaybeVersions, formatVersion, type Version } from "../base/version.ts";
import { withGeneration } from "./generation-versions.ts";
import { type CountEnd, createKeyCalls, type KeyCalls, type KeyedParts } from "./key-calls.ts";
import type { KeyedOperations } from "./keyed-operations.ts";
import { createKeyedOperations } from "./create-keyed-operations.ts";
import type { Reads } from "./reads.ts";

export const TOO_LATE = "the call has no time left after it was asked whether the namespace was cleared";

export interface GenerationView {
  readonly generation: Version | null;
  readonly keyed: KeyedOperations;
  /** Reads that do not update statistics, for callers that may retry and count the outcome themselves. */
  readonly uncounted: Reads & Pick<KeyedOperations, "getMany">;
}

export interface GenerationViews {
  /** Returns the view of the latest generation that this node has seen, without a lookup. */
  readonly latest: () => GenerationView;
  /** Looks up the generation, and returns the view of one that was current at some moment during the call. */
  readonly present: (deadlineMs?: number, waitsForGone?: boolean) => Promise<GenerationView>;
  /** Returns the view that a read may use at once, or undefined if the read has to look up the generation. */
  readonly atOnce: (deadlineMs?: number) => GenerationView | undefined;
  /**
   * Whether a read may use `latest` without a lookup. With near copies, the generation may be as stale as
   * they are.
   */
  readonly mayBeOutdated: () => boolean;
  /**
   * The operations to use when the namespace's current generation cannot be read. They act on a dummy
   * generation that never holds values.
   */
  readonly unknown: KeyedOperations;
  /** Validates a call's arguments, which does not depend on the generation. */
  readonly check: KeyCalls["check"];
}

const UNCOUNTED: CountEnd = () => {};

export function createGenerationViews(parts: KeyedParts, name: string, count: CountEnd): GenerationViews {
  const { clock, cleared, generations, resolved } = parts;
  const { deadlineMs: usualMs } = resolved.timing;
  const staleMsMax = resolved.nearCopies?.staleMsMax ?? 0;
  const group = generationKeyOf(name);
  let known: GenerationView = viewOf(cleared.latestOf(group));
  const unknown = keyedOf("?");
  /** The monotonic start time of the last lookup that confirmed the known generation. */
  let askedMs = Number.NEGATIVE_INFINITY;
  /** How many `clear` calls had finished on this node at the time `askedMs`. */
  let endsThen = 0;
  /** Whether the namespace had a generation at the time `askedMs`. This node may have forgotten it since. */
  let wasCleared = false;

  function latest(): GenerationView {
    const generation = cleared.latestOf(group);
    if (compareMaybeVersions(generation, known.generation) !== 0) known = viewOf(generation);
    return known;
  }

  function viewOf(generation: Version | null): GenerationView {
    const text = generation === null ? "" : formatVersion(generation);
    let uncounted: GenerationView["uncounted"] | null = null;
    return {
      generation,
      keyed: keyedOf(text),
      get uncounted() {
        return (uncounted ??= keyedOf(text, UNCOUNTED));
      },
    };
  }

  function keyedOf(generation: string, countEnd = count): Reads & KeyedOperations {
    const prefix = prefixOf(name, generation);
    const own = createKeyedOperations(parts, prefix, countEnd, prefixOf(name, ""));
    return generation === "" ? own : withGeneration(own, generation);
  }

  /** Returns the default if the deadline is invalid. The operation itself will reject it. */
  function validMs(deadlineMs: number): number {
    return Number.isInteger(deadlineMs) && deadlineMs > 0 ? deadlineMs : usualMs;
  }

  function atOnce(deadlineMs = usualMs): GenerationView | undefined {
    if (staleMsMax > 0) return mayBeOutdated() ? latest() : undefined;
    const generation = generations.alone(group, validMs(deadlineMs));
    if (generation === undefined) return undefined;
    cleared.meet(group, generation, cleared.noteAsked());
    return latest();
  }

  async function present(deadlineMs = usualMs, waitsForGone = true): Promise<GenerationView> {
    const { monoMs } = clock.now();
    const before = cleared.endsOf(group);
    const asked = cleared.noteAsked();
    const generation = await generations.now(group, validMs(deadlineMs), waitsForGone);
    cleared.meet(group, generation, asked);
    const view = latest();
    const isLatest = compareMaybeVersions(generation, view.generation) === 0;
    // Record that the generation was confirmed, unless a local `clear` finished during the lookup. In that
    // case the lookup may have returned the cleared generation.
    if (isLatest && cleared.endsOf(group) === before) {
      askedMs = Math.max(askedMs, monoMs);
      endsThen = before;
      wasCleared = generation !== null;
    }
    return view;
  }

  function mayBeOutdated(): boolean {
    if (clock.now().monoMs >= askedMs + staleMsMax || cleared.endsOf(group) !== endsThen) return false;
    return !wasCleared || cleared.latestOf(group) !== null;
  }

  const { check } = createKeyCalls(parts, prefixOf(name, ""), count, prefixOf(name, ""));
  return { latest, present, atOnce, mayBeOutdated, unknown, check };
}
