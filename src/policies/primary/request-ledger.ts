/**
 * Remembers which requests were executed or redirected, so that a duplicate is never executed again, here or
 * elsewhere. After Lee, Park, Kejriwal, Matsushita and Ousterhout, "Implementing Linearizability at Large
 * Scale and Low Latency" (SOSP 2015).
 *
 * A node numbers its requests, and includes the oldest unfinished number in each. Older requests are
 * finished, so their duplicates are dropped and their outcomes discarded. A node's entries are also discarded
 * when it restarts.
 */
export interface RequestLedger<Outcome> {
  /**
   * Returns the stored outcome of an executed request, or one of:
   * - `fresh`: the caller must execute the request and `note` its outcome, or `refuse` it.
   * - `over`: its operation has ended or belongs to a former incarnation, so drop it.
   * - `refused`: it was redirected earlier, and may have been executed elsewhere.
   */
  look(from: string, incarnation: number, request: NumberedRequest): "fresh" | "over" | "refused" | Outcome;
  /**
   * Records a request's outcome, unless its operation has ended. `incarnation` is needed because the sender
   * reuses its request numbers after a restart.
   */
  note(from: string, incarnation: number, number: number, outcome: Outcome): void;
  /**
   * Records that this node will execute neither this attempt nor a delayed earlier attempt of the same
   * operation.
   */
  refuse(from: string, request: NumberedRequest): void;
  /** Counts the entries of finished operations, to detect leaks. */
  readonly countOver: () => number;
}

export interface NumberedRequest {
  /** The request's number. Numbers ascend in the order in which requests are first sent. */
  readonly number: number;
  /** The sender's oldest unfinished request number, which is at most `number`. */
  readonly oldestOpen: number;
  /** Starts at 1 and increases with each redirect. A plain resend keeps the same attempt. */
  readonly attempt: number;
}

interface SenderRequests<Outcome> {
  readonly incarnation: number;
  oldestOpen: number;
  readonly outcomes: Map<number, Outcome>;
  /** For each request number, the latest attempt that was redirected. */
  readonly refused: Map<number, number>;
}

export function createRequestLedger<Outcome extends object>(): RequestLedger<Outcome> {
  const accounts = new Map<string, SenderRequests<Outcome>>();

  function accountOf(from: string, incarnation: number): SenderRequests<Outcome> {
    const known = accounts.get(from);
    if (known !== undefined && known.incarnation >= incarnation) return known;
    const account: SenderRequests<Outcome> = {
      incarnation,
      oldestOpen: 0,
      outcomes: new Map(),
      refused: new Map(),
    };
    accounts.set(from, account);
    return account;
  }

  return {
    look(from, incarnation, { number, oldestOpen, attempt }) {
      const account = accountOf(from, incarnation);
      if (account.incarnation > incarnation) return "over";
      if (oldestOpen > account.oldestOpen) {
        account.oldestOpen = oldestOpen;
        for (const done of account.outcomes.keys()) if (done < oldestOpen) account.outcomes.delete(done);
        for (const done of account.refused.keys()) if (done < oldestOpen) account.refused.delete(done);
      }
      if (number < account.oldestOpen) return "over";
      return (
        account.outcomes.get(number) ?? (attempt <= (account.refused.get(number) ?? 0) ? "refused" : "fresh")
      );
    },
    note(from, incarnation, number, outcome) {
      const account = accounts.get(from);
      if (account?.incarnation === incarnation && number >= account.oldestOpen)
        account.outcomes.set(number, outcome);
    },
    refuse(from, { number, attempt }) {
      accounts.get(from)?.refused.set(number, attempt);
    },
    countOver() {
      let count = 0;
      for (const { oldestOpen, outcomes, refused } of accounts.values()) {
        for (const number of [...outcomes.keys(), ...refused.keys()]) if (number < oldestOpen) count++;
      }
      return count;
    },
  };
}
