import { mayBeNemesis } from "./formats/bystanders.ts";
import { isNumeric } from "./formats/exact-number.ts";
import { HistoryProblem } from "./formats/history-problem.ts";
import type { HistoryFormat } from "./formats/history-format.ts";
import { isPair } from "./formats/keyed-values.ts";
import { peekText } from "./formats/peek-text.ts";
import type { OpenedHistory } from "./formats/read-history.ts";
import type { Data, RecordedOperation } from "./formats/recorded-history.ts";
import { isTransaction } from "./formats/transaction-parts.ts";
import { isLogValue } from "./workloads/read-log-operation.ts";

/**
 * What the operations of a history act on: several keys at once, bank accounts, message logs, values that are
 * written one by one and read together, or single objects.
 */
export type HistoryKind = "transactions" | "accounts" | "logs" | "written-values" | "objects";

/** Recognizes the start of a transaction, in case the first one is longer than the sampled text. */
const CUT_TRANSACTION = /[[:"](?:value|input)"?\s*:?\s*\[\s*\[\s*:?"?(?:append|w|r)\b/;

/**
 * Determines the kind of a history from its beginning. A history that starts with only writes is scanned to
 * the end, because its only read, or an operation of another kind, may come last.
 *
 * @param hasLevel whether an isolation level is expected, in which case adds to a set also count as writes
 * @param canBeHeld whether the whole text fits in memory
 * @returns the kind, and the history with its text still unconsumed
 */
export async function findKind(
  opened: OpenedHistory,
  hasLevel: boolean,
  canBeHeld: boolean,
): Promise<{ readonly kind: HistoryKind; readonly opened: OpenedHistory }> {
  let whole = opened;
  let kind = await kindOf(opened.chosen, opened.beginning, hasLevel);
  if (canBeHeld && (kind === "unread-values" || kind === "written-values")) {
    whole = { ...opened, ...(await peekText(opened.text, Number.POSITIVE_INFINITY)) };
    kind = await kindOf(whole.chosen, whole.beginning, hasLevel);
  }
  return { kind: kind === "unread-values" ? "objects" : kind, opened: whole };
}

/**
 * Classifies the sampled text of a history. Returns `unread-values` if it has only writes, so that the kind
 * is still open.
 */
async function kindOf(
  format: HistoryFormat,
  beginning: string,
  hasLevel: boolean,
): Promise<HistoryKind | "unread-values"> {
  const names = new Set<string>();
  let hasListedValues = false;
  let hasBalances = false;
  let hasCounts = false;
  try {
    for await (const item of format.stream(only(beginning), { allowsUnnamed: true })) {
      if ("clockSkewMs" in item) continue;
      const { f, input, output } = item;
      const isKeyed = isPair(input) && (output === null || isPair(output));
      if (isTransaction(input) || isTransaction(output)) return "transactions";
      if (isLogValue(input) || isLogValue(output)) return "logs";
      if (!mayBeNemesis(item, undefined)) names.add(f);
      if (f === "transfer" && isTransfer(isKeyed ? input[1] : input)) return "accounts";
      if (f === "read" && isBalances(output)) hasBalances = true;
      if (f === "read" && isNumeric(isKeyed && isPair(output) ? output[1] : output)) hasCounts = true;
      if (f === "read" && isListOfValues(output)) hasListedValues = true;
      if (f === "write" && typeof input === "object") return "objects";
    }
  } catch (error) {
    // The sample may be cut off in the middle of an event, so parse errors are expected.
    if (!(error instanceof HistoryProblem)) throw error;
  }
  if (names.size === 0) return CUT_TRANSACTION.test(beginning) ? "transactions" : "objects";
  if (hasBalances && names.size === 1) return "accounts";
  const isSet = hasLevel && (names.has("add") || names.has("broadcast")) && !hasCounts;
  const hasWrites = names.has("write") || names.has("insert");
  if (names.size === 1 && (isSet || hasWrites)) return "unread-values";
  const isWritten = isSet || (hasWrites && hasListedValues);
  return names.size === 2 && names.has("read") && isWritten ? "written-values" : "objects";
}

async function* only(text: string): AsyncGenerator<string> {
  yield text;
}

function isTransfer(value: Data): boolean {
  return typeof value === "object" && value !== null && "from" in value && "to" in value;
}

/** Whether the value maps accounts to balances, as in `{0 60, 1 40}`. */
function isBalances(value: Data): boolean {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return false;
  const balances = Object.values(value);
  return balances.length > 1 && balances.every((balance) => isNumeric(balance));
}

function isListOfValues(value: Data): boolean {
  return Array.isArray(value) && value.length > 0 && value.every((each) => typeof each !== "object");
}

export function isAnswered({ result, output }: RecordedOperation): boolean {
  return result === "ok" && output !== null;
}
