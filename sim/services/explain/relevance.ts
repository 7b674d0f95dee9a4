/**
 * How much calls have to do with a violation. An invariant is the user's own function, so its message is all there is
 * to go by: calls are ranked by the words and values that they share with it, and rare ones count more (TF-IDF).
 */
import type { Call } from "../../engine/contract/call.ts";
import type { Violation } from "../../engine/contract/invariant.ts";

const STOP_WORDS =
  /^(?:a|an|and|are|as|at|by|do|for|from|get|gets|in|into|is|it|its|no|not|nothing|of|ok|on|or|the|this|to|was|with)$/;

/** `charged` and `/charges` give the same term. Labels of JSON fields and of results give none, since every row has them all. */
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

  /** The identifiers of the violation in a text, such as `c5#1`. */
  namesIn(text: string): string[] {
    return this.termsIn(text).filter((term) => /\d/.test(term) && (/\p{L}/u.test(term) || term.length > 4));
  }

  /** 0 if they share nothing with it. */
  of(calls: readonly Call[]): number {
    const all = calls.flatMap((call) => this.shared.get(call) ?? []);
    let sum = 0;
    for (const term of new Set(all)) {
      const share = all.filter((each) => each === term).length / calls.length;
      // A small number often occurs by chance.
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
