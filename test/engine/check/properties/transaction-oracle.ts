/** A read or a write: lists are read as lists, registers as numbers or null. */
export interface OraclePart {
  readonly f: "append" | "w" | "r";
  readonly key: string;
  readonly value: number | null | readonly number[];
}

export interface OracleTransaction {
  readonly client: number;
  readonly begin: number;
  /** `Infinity` for one whose end nobody knows: it may not have happened, and its reads say nothing. */
  readonly end: number;
  readonly parts: readonly OraclePart[];
}

export type Kept = "none" | "process" | "realtime";

type Value = number | null | readonly number[];
type State = Readonly<Record<string, Value>>;

/** What a transaction does to a state; null when it cannot have read what it says. */
function after({ parts, end }: OracleTransaction, state: State): State | null {
  const now: Record<string, Value> = { ...state };
  for (const { f, key, value } of parts) {
    const found = now[key] ?? null;
    if (f === "w") now[key] = value;
    else if (f === "append") now[key] = [...((found ?? []) as readonly number[]), value as number];
    else if (end !== Number.POSITIVE_INFINITY && JSON.stringify(found) !== JSON.stringify(value)) return null;
  }
  return now;
}

function comesBefore(a: OracleTransaction, b: OracleTransaction, kept: Kept): boolean {
  if (a === b || kept === "none" || a.end >= b.begin) return false;
  return kept === "realtime" || a.client === b.client;
}

/** Whether one transaction after the other would have read the same: the definition, by trying all orders. */
export function isSerializable(transactions: readonly OracleTransaction[], kept: Kept): boolean {
  const search = (left: readonly OracleTransaction[], state: State): boolean =>
    left.every(({ end }) => end === Number.POSITIVE_INFINITY) ||
    left.some((next) => {
      if (left.some((other) => comesBefore(other, next, kept))) return false;
      const then = after(next, state);
      return (
        then !== null &&
        search(
          left.filter((each) => each !== next),
          then,
        )
      );
    });
  return search(transactions, {});
}

interface Running {
  readonly transaction: OracleTransaction;
  readonly snapshot: State;
}

/**
 * Whether snapshots explain what was read: each transaction reads a state that was committed at some moment,
 * and commits at a later one, unless another one has committed a write to one of its keys in the meantime.
 */
export function isSnapshotIsolated(transactions: readonly OracleTransaction[], kept: Kept): boolean {
  const search = (
    waiting: readonly OracleTransaction[],
    running: readonly Running[],
    state: State,
  ): boolean => {
    const left = [...waiting, ...running.map(({ transaction }) => transaction)];
    if (left.every(({ end }) => end === Number.POSITIVE_INFINITY)) return true;
    return (
      running.some(({ transaction, snapshot }) => {
        const written = [...new Set(transaction.parts.filter(({ f }) => f !== "r").map(({ key }) => key))];
        if (written.some((key) => JSON.stringify(state[key]) !== JSON.stringify(snapshot[key]))) return false;
        const own = after(transaction, snapshot) as State;
        const then = { ...state, ...Object.fromEntries(written.map((key) => [key, own[key] as Value])) };
        return search(
          waiting,
          running.filter((each) => each.transaction !== transaction),
          then,
        );
      }) ||
      waiting.some((next) => {
        if (left.some((other) => comesBefore(other, next, kept)) || after(next, state) === null) return false;
        return search(
          waiting.filter((each) => each !== next),
          [...running, { transaction: next, snapshot: state }],
          state,
        );
      })
    );
  };
  return search(transactions, [], {});
}
