import type { Data } from "./recorded-history.ts";

/** Conventions on which history formats disagree. */
export interface Dialect {
  /** Whether a read of null means that the key was absent, or carries no information (as in Knossos). */
  readonly nilRead: "absent" | "unknown";
  /**
   * Whether a failed compare-and-set proves that the value was different (`mismatch`), or carries no
   * information (`ignored`). With `mismatch-without-error`, it proves a mismatch only if the event has no
   * error.
   */
  readonly failedCas: "mismatch" | "mismatch-without-error" | "ignored";
  /** The format's default initial values, by model name. */
  readonly initial: Readonly<Record<string, Data>>;
}
