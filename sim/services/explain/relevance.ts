/**
 * Scores how relevant calls are to a violation. An invariant is the user's own function, so only its message
 * is available. Calls are ranked by the words and values that they share with that message, and rare ones
 * count more (TF-IDF).
 */
import type { Call } from "../../engine/contract/call.ts";
import type { Violation } from "../../engine/contract/invariant.ts";

const STOP_WORDS =
  /^(?:a|an|and|are|as|at|by|do|for|from|get|gets|in|into|is|it|its|no|not|nothing|of|ok|on|or|the|this|to|was|with)$/;

/**
 * Splits text into stemmed terms, so `charged` matches `/charges`. Skips JSON keys and column aliases, which
 * every row has.
 */
function termsOf(text: string): Set<string> {
  const words =
    text
      .replaceAll(/"\w+":|\bas \w+(?=,| from)/gi, " ")
      .replaceAll("%23", "#")
      .toLowerCase()
      .match(/[\p{L}\d_]+(?:[#.-][\p{L}\d_]+)*/gu) ?? [];
  return new Set(
    words
      .filter((word) => !STOP_WORDS.test(word))
      .map((word) => word.replace(/(?<=^\p{L}{3,})(?:e[sd]?|s|ing)$/u, "")),
  );
}

export class Relevance {
  private readonly terms: ReadonlySet<string>;
  private readonly shared = new Map<Call, string[]>();
  private readonly counts = new Map<string, number>();

  constructor(
    { invariant, summary, notes, key, operations }: Violation,
    calls: readonly Call[],
    machines: readonly string[],
  ) {
    const terms = termsOf([invariant, summary, key ?? "", ...notes].join(" "));
    this.terms = new Set([...terms].filter((term) => !/\d/.test(term) || !machines.includes(term)));
    const ids = new Set<string | null>(operations.map(({ id }) => id));
    for (const call of calls) {
      const own = this.termsIn(`${call.request.summary} ${call.answer?.body ?? ""}`);
      const shared = [...new Set(ids.has(call.operation) ? [...own, call.activity] : own)];
      this.shared.set(call, shared);
      for (const term of shared) this.counts.set(term, (this.counts.get(term) ?? 0) + 1);
    }
  }

  /** Returns the identifiers, such as `c5#1`, that occur in both the text and the violation. */
  namesIn(text: string): string[] {
    return this.termsIn(text).filter((term) => /\d/.test(term) && (/\p{L}/u.test(term) || term.length > 4));
  }

  /** Returns the relevance score of the calls, which is 0 if they share no term with the violation. */
  of(calls: readonly Call[]): number {
    const all = calls.flatMap((call) => this.shared.get(call) ?? []);
    let sum = 0;
    for (const term of new Set(all)) {
      const share = all.filter((each) => each === term).length / calls.length;
      // Small numbers count less, because they often match by chance.
      sum +=
        (/^\d{1,2}$/.test(term) ? 0.25 : 1) *
        Math.sqrt(share) *
        Math.log(1 + this.shared.size / (this.counts.get(term) ?? 1));
    }
    return sum;
  }

  private termsIn(text: string): string[] {
    return [...termsOf(text)].filter((term) => this.terms.has(term));
  }
}
