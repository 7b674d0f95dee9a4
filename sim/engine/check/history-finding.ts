import type { Data, RecordedOperation } from "./formats/recorded-history.ts";
import type { Dialect } from "./formats/dialect.ts";

/** A violation on one key, or the reason why its check was inconclusive. */
export interface HistoryFinding {
  readonly verdict: "violation" | "unknown";
  readonly key: string | null;
  /** A one-sentence description. */
  readonly summary: string;
  /** The counterexample: operations that cannot all be correct, in call order. */
  readonly operations: readonly RecordedOperation[];
  /** Further details for the reader, one sentence each. */
  readonly notes: readonly string[];
  /**
   * Alternative options under which the key would be linearizable. Present only with `findsRemedies`, and
   * never empty.
   */
  readonly remedies?: readonly Remedy[];
}

/** A change to `CheckHistoryOptions` under which the same operations would be linearizable. */
export type Remedy =
  | { readonly initial: Data }
  | { readonly model: string }
  | { readonly nilRead: Extract<Dialect["nilRead"], "unknown"> }
  | { readonly failedCas: Extract<Dialect["failedCas"], "ignored"> };
