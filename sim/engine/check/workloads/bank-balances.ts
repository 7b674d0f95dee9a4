import {
  addFractions,
  approximate,
  fraction,
  type Fraction,
  fractionData,
  fractionOf,
  isNumeric,
} from "../formats/exact-number.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { canonicalText } from "../models/call.ts";
import type { IsolationLevel } from "../transactions/isolation-levels.ts";
import { subsetSums } from "./amounts.ts";
import type { Bank, BankRead, BankTransfer } from "./read-bank.ts";

export interface BankFlaw {
  readonly anomaly: string;
  readonly summary: string;
  readonly shown: readonly RecordedOperation[];
  readonly breaks: (level: IsolationLevel) => boolean;
}

/**
 * Whether an isolation level rules out a wrong total. Either a lost update or a fractured read can cause one,
 * so the level must forbid both.
 */
const isConsistent: BankFlaw["breaks"] = ({ forbids }) =>
  forbids.includes("lost-update") && forbids.includes("fractured-read");

/**
 * Checks one read as Jepsen's bank checker does: for the right accounts, the right total, and no negative
 * balance.
 */
export function findReadFlaw(
  { operation, balances }: BankRead,
  bank: Bank,
  allowsNegative: boolean,
): BankFlaw | null {
  const flaw = (anomaly: string, summary: string, breaks = isConsistent) => ({
    anomaly,
    summary,
    shown: [operation],
    breaks,
  });
  const missing = bank.accounts.find((account) => !isNumeric(balances[account] ?? null));
  if (missing !== undefined || Object.keys(balances).length > bank.accounts.length) {
    const known = new Set(bank.accounts);
    const stranger = Object.keys(balances).find((account) => !known.has(account));
    return stranger === undefined
      ? flaw("missing-balance", `T1 found no balance of account ${missing}`)
      : flaw("unexpected-account", `T1 found the account ${stranger}, which did not exist before`);
  }
  const amounts = Object.values(balances);
  const [sum, total] = [sumOf(amounts), sumOf(bank.total)];
  const difference = addFractions(sum, { ...total, numerator: -total.numerator });
  if (
    difference.numerator !== 0n &&
    Math.abs(approximate(difference)) > roundingOf(amounts) + roundingOf(bank.total)
  ) {
    return flaw(
      "wrong-total",
      `the balances that T1 read add up to ${fractionData(sum)}, not to ${fractionData(total)}`,
    );
  }
  const overdrawn = allowsNegative
    ? undefined
    : bank.accounts.find((account) => isNegative(balances[account] ?? null, bank));
  if (overdrawn === undefined) return null;
  return flaw(
    "negative-balance",
    `T1 found ${balances[overdrawn] as number} in account ${overdrawn}; if transfers may overdraw an account, say --overdraft`,
    // Concurrent transfers that each see enough money can overdraw an account only if the isolation level
    // allows lost updates.
    ({ forbids }) => forbids.includes("lost-update"),
  );
}

function isNegative(balance: Data, { scale }: Bank): boolean {
  return (typeof balance !== "number" || balance < 0) && (scale.unitsOf(balance) ?? (balance as number)) < 0;
}

function sumOf(amounts: readonly Data[]): Fraction {
  return amounts.reduce<Fraction>(
    (sum, amount) => addFractions(sum, fractionOf(amount) as Fraction),
    fraction(0n, 1n),
  );
}

/** The largest floating-point rounding error of a sum of these amounts. It is 0 for integers. */
function roundingOf(amounts: readonly Data[]): number {
  const doubles = amounts.filter((amount) => typeof amount === "number");
  const size = doubles.reduce((sum, amount) => sum + Math.abs(amount), 0);
  return doubles.every(Number.isInteger) ? 0 : Number.EPSILON * doubles.length * size;
}

/**
 * Finds balances that no subset of the committed transfers can produce, even with lost updates. With many
 * transfers, some subset produces almost any balance, so further errors are found only by the separate search
 * for a valid order of transactions.
 */
export function findUncommittedBalances({ accounts, initial, reads, transfers, scale }: Bank): BankFlaw[] {
  const [first] = reads;
  if (first === undefined) return [];
  const byAccount = new Map(accounts.map((account): [string, BankTransfer[]] => [account, []]));
  for (const transfer of transfers) {
    if (scale.unitsOf(transfer.amount) === null) return [];
    if (transfer.from === transfer.to) continue;
    for (const account of [transfer.from, transfer.to]) byAccount.get(account)?.push(transfer);
  }
  const flaws = new Map<BankRead, BankFlaw>();
  for (const [account, own] of byAccount) {
    const before = (initial ?? first.balances)[account] ?? null;
    const base = scale.unitsOf(before);
    if (base === null) continue;
    const changeOf = ({ to, amount }: BankTransfer): bigint =>
      (scale.unitsOf(amount) as bigint) * (to === account ? 1n : -1n);
    // If the initial balances are unknown, the first read serves as the baseline. It may include a transfer
    // that another read lacks, so each transfer may be either added or subtracted.
    const sumsOf = (some: readonly BankTransfer[]) =>
      subsetSums(some.map(changeOf).flatMap((change) => (initial === null ? [change, -change] : [change])));
    const isCommitted = sumsOf(own.filter(({ operation }) => operation.result !== "fail"));
    const tried = new Set<Data>();
    for (const read of reads) {
      const balance = read.balances[account] ?? null;
      if (tried.has(balance)) continue;
      tried.add(balance);
      const found = scale.unitsOf(balance);
      if (found === null || isCommitted(found - base) !== false) continue;
      const failed = own.filter(({ operation }) => operation.result === "fail");
      const cause = failed.find((each) => changeOf(each) === found - base) ?? failed[0];
      const isAborted = cause !== undefined && sumsOf(own)(found - base) === true;
      const origin = `${canonicalText(before)} ${initial === null ? "for T2" : "in the beginning"}`;
      const shown = [
        read.operation,
        ...(initial === null ? [first.operation] : []),
        ...(isAborted ? [cause.operation] : []),
      ];
      const why = isAborted
        ? `only a transfer that failed, such as T${shown.length}, explains`
        : "no transfers explain";
      flaws.set(read, {
        anomaly: isAborted ? "G1a" : "garbage-read",
        summary: `account ${account} has ${canonicalText(balance)} for T1 and ${origin}: ${why} that`,
        shown,
        breaks: ({ forbids }) => forbids.includes("G1a"),
      });
      break;
    }
  }
  return [...flaws.values()];
}
