import type { RecordedOperation } from "../formats/recorded-history.ts";
import { type SearchBudget, STEPS_USUAL } from "../model-search/decide.ts";
import type { IsolationLevel } from "../transactions/isolation-levels.ts";
import type { BankFlaw } from "./bank-balances.ts";
import {
  type Ledger,
  type OrderBudget,
  orderTransfers,
  type Read,
  type Transfer,
} from "./order-transfers.ts";
import type { Balances, Bank } from "./read-bank.ts";

export interface BankOrder {
  /**
   * Whether the search found an order of the operations that proves that the history satisfies the isolation
   * level.
   */
  readonly keeps: (level: IsolationLevel) => boolean;
  readonly flaws: readonly BankFlaw[];
  /** The explanation to report if an isolation level is neither proven nor refuted. */
  readonly undecided: string;
}

type Recorded<T> = T & { readonly operation: RecordedOperation };

interface RecordedLedger extends Ledger {
  readonly transfers: readonly Recorded<Transfer>[];
  readonly reads: readonly Recorded<Read>[];
  readonly failed: readonly Recorded<Transfer>[];
}

/** The default step budget grows by this much for each operation. */
const STEPS_AN_OPERATION = 200;
/** The window radii to try, in reads before and after the read at which the search got stuck. */
const WINDOWS = [1, 2, 4, 8, 16, 32];
/**
 * How far a read may lag behind, in positions of the history. The search for a serial order that ignores real
 * time tries each of these values.
 */
const LAGS = [16, 64, 256];
/** Up to this many operations, the search that ignores real time is exhaustive. */
const TIMELESS_MAX = 60;
const SHOWN_MAX = 12;

/**
 * Whether proving a level needs a serial order. A transfer writes every account that it reads, so write skew
 * cannot occur, and snapshot isolation allows the same bank histories as serializability.
 */
const needsOrder = ({ cycle }: IsolationLevel): boolean =>
  cycle === "G2-item" || cycle === "G-nonadjacent-item";

/** @param bank a bank whose reads all have the right accounts and total */
export function orderBank(
  bank: Bank,
  expected: IsolationLevel,
  { stepsMax, bytesMax }: SearchBudget,
): BankOrder {
  const ledger = ledgerOf(bank);
  if (ledger === null) {
    return {
      keeps: () => false,
      flaws: [],
      undecided: "the amounts have too many digits to search for an order",
    };
  }
  const size = ledger.reads.length + ledger.transfers.length;
  const budget = {
    stepsMax: stepsMax ?? STEPS_USUAL + STEPS_AN_OPERATION * size,
    stallMax: (stepsMax ?? STEPS_USUAL) / 4,
    bytesMax,
  };
  const strict = orderTransfers(ledger, budget);
  if (strict.kind === "found") return { keeps: () => true, flaws: [], undecided: "" };

  const brief = { ...budget, stallMax: budget.stallMax / WINDOWS.length };
  const stuck = ledger.reads[strict.stuck] as Recorded<Read>;
  const part = refutedWindow(ledger, strict.stuck, brief) ?? (strict.kind === "none" ? ledger : null);
  const flaws = part === null ? [] : [realtimeFlaw(part, stuck, brief)];
  const timeless = size <= TIMELESS_MAX ? orderTransfers(withoutTime(ledger), brief).kind : "unknown";
  if (timeless === "none") {
    const summary = "no order of the transfers explains all reads, even if reads may be stale";
    flaws.push({
      anomaly: "no-serial-order",
      summary,
      shown: shownOf(part ?? ledger, stuck),
      breaks: needsOrder,
    });
  }
  const isSerial =
    timeless === "found" ||
    (timeless === "unknown" &&
      expected.order === "none" &&
      LAGS.some((lag) => orderTransfers(withLag(ledger, lag), brief).kind === "found"));
  const undecided =
    part === null
      ? `the search for an order of the transfers gave up at the read of line ${stuck.operation.line}; --steps and --memory set its budget`
      : "no order of the transfers was found that proves this isolation level, and nothing rules it out";
  return { keeps: ({ order }) => isSerial && order === "none", flaws, undecided };
}

/**
 * Converts a bank to integer form for the search. Returns null if the amounts cannot be represented as safe
 * integers.
 */
function ledgerOf({ accounts, initial, reads, transfers, scale }: Bank): RecordedLedger | null {
  const indices = new Map(accounts.map((account, index) => [account, index]));
  // Store balances relative to the first ones, so that only their changes have to be safe integers.
  const origins = accounts.map((account) =>
    scale.unitsOf((initial ?? reads[0]?.balances)?.[account] ?? null),
  );
  let isExact = true;
  const exact = (units: bigint | null, origin: bigint | null = 0n): number => {
    const number = units === null || origin === null ? Number.NaN : Number(units - origin);
    isExact &&= Math.abs(number) * (transfers.length + 1) <= Number.MAX_SAFE_INTEGER;
    return number;
  };
  // An extra last account represents all accounts that no read includes. Its balance must stay 0.
  const listOf = (balances: Balances): number[] => [
    ...accounts.map((account, index) => exact(scale.unitsOf(balances[account] ?? null), origins[index])),
    0,
  ];
  const moves = transfers
    .map(({ operation, from, to, amount: given }) => {
      const amount = exact(scale.unitsOf(given));
      const [source, target] = amount < 0 ? [to, from] : [from, to];
      const { callAt, returnAt } = operation;
      const ends = {
        from: indices.get(source) ?? accounts.length,
        to: indices.get(target) ?? accounts.length,
      };
      return { operation, callAt, returnAt, ...ends, amount: Math.abs(amount) };
    })
    .filter(({ from, to, amount }) => from !== to && amount !== 0);
  const ledger = {
    initial: initial === null ? null : listOf(initial),
    transfers: moves.filter(({ operation }) => operation.result !== "fail"),
    failed: moves.filter(({ operation }) => operation.result === "fail"),
    reads: reads
      .map(({ operation, balances }) => {
        const { callAt, returnAt } = operation;
        return { operation, callAt, returnAt, balances: listOf(balances) };
      })
      .sort((a, b) => a.returnAt - b.returnAt),
  };
  return isExact ? ledger : null;
}

/**
 * Finds a small window of reads that has no valid order on its own, which proves that the whole history has
 * none.
 */
function refutedWindow(ledger: RecordedLedger, stuck: number, budget: OrderBudget): RecordedLedger | null {
  for (const radius of WINDOWS) {
    const reads = ledger.reads.slice(Math.max(0, stuck - radius), stuck + radius);
    const initial = stuck < radius ? ledger.initial : null;
    const from = initial === null ? Math.min(...reads.map(({ callAt }) => callAt)) : -Infinity;
    const to = (reads.at(-1) as Read).returnAt;
    const matters = ({ callAt, returnAt }: Transfer): boolean => returnAt > from && callAt < to;
    const part = {
      initial,
      reads,
      transfers: ledger.transfers.filter(matters),
      failed: ledger.failed.filter(matters),
    };
    if (orderTransfers(part, budget).kind === "none") return part;
  }
  return null;
}

function realtimeFlaw(part: RecordedLedger, stuck: Recorded<Read>, budget: OrderBudget): BankFlaw {
  const cause = part.failed
    .filter(({ callAt }) => callAt < stuck.returnAt)
    .slice(-SHOWN_MAX)
    .find((failed) => {
      const transfers = [...part.transfers, { ...failed, returnAt: Infinity }].sort(
        (a, b) => a.callAt - b.callAt,
      );
      return (
        orderTransfers({ ...part, transfers }, { ...budget, stallMax: budget.stallMax / SHOWN_MAX }).kind ===
        "found"
      );
    });
  const shown = shownOf(part, stuck);
  const hint =
    cause === undefined ? "" : `; they would if T${shown.length + 1}, which failed, had taken effect`;
  return {
    anomaly: "no-realtime-order",
    summary: `the transfers do not explain what T1 and the reads around it found, given the real-time order of the operations${hint}`,
    shown: cause === undefined ? shown : [...shown, cause.operation],
    breaks: (level) => needsOrder(level) && level.order === "realtime",
  };
}

/** The read that no order explains, and the operations nearest to it. */
function shownOf({ reads, transfers }: RecordedLedger, stuck: Recorded<Read>): RecordedOperation[] {
  const distance = ({ callAt }: Read | Transfer): number => Math.abs(callAt - stuck.callAt);
  const others = [...reads, ...transfers]
    .filter((each) => each !== stuck)
    .sort((a, b) => distance(a) - distance(b));
  const nearest = others.slice(0, SHOWN_MAX).sort((a, b) => a.callAt - b.callAt);
  return [stuck, ...nearest].map(({ operation }) => operation);
}

/**
 * Removes all real-time constraints. A transfer may then come after all reads, which is as if it had not
 * happened.
 */
function withoutTime({ initial, reads, transfers }: Ledger): Ledger {
  const always = { callAt: 0, returnAt: Infinity };
  return {
    initial,
    reads: reads.map((read) => ({ ...read, ...always })),
    transfers: transfers.map((transfer) => ({ ...transfer, ...always })),
  };
}

function withLag(ledger: Ledger, lag: number): Ledger {
  return { ...ledger, reads: ledger.reads.map((read) => ({ ...read, callAt: read.callAt - lag })) };
}
