/**
 * Describes what each database call changed. Only the race and fault searches record actual rows, because
 * reading them alters a run.
 */
import type { Call } from "../../engine/contract/call.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import { shortened } from "../../engine/text/shortened.ts";
import { transactionOutcome } from "../calls/actions.ts";
import { writesTo } from "../trials/faults/points.ts";
import type { PageRow } from "../../campaign/report/page/calls/payload.ts";
import { counted } from "../../campaign/report/text/units.ts";
import type { ChangedRow } from "../trials/results.ts";

const VERBS: Readonly<Record<string, string>> = {
  insert: "inserted",
  "insert-or-ignore": "inserted",
  update: "updated",
  delete: "deleted",
};
const ROW_COUNT = /^(?:INSERT|UPDATE|DELETE|MERGE|OK,) (\d+)|^(\d+) rows: |"n":(\d+)/;
const VALUE_LENGTH_MAX = 80;

/**
 * Describes a database write from its statement and response, as in
 * `orders: 1 row inserted, then rolled back`.
 */
export function describeChanges(calls: readonly Call[]): (call: Call) => string | null {
  const transactions = groupBy(calls, ({ transaction }) => transaction);
  return (call) => {
    const { access, action, transaction } = call;
    const count = rowCountOf(call);
    if (count === null) return null;
    const tables = access.writes.join(", ");
    if (count === 0) return `${tables}: no row changed`;
    const verb = VERBS[action?.write ?? ""] ?? "written";
    const rest =
      transaction === null ? null : (transactions.get(transaction) ?? []).filter(({ id }) => id >= call.id);
    return `${tables}: ${counted(count, "row")} ${verb}${rest === null ? "" : endText(rest)}`;
  };
}

/** Returns the number of rows written, or null if the response does not show it. */
function rowCountOf({ protocol, kind, access, action, answer }: Call): number | null {
  const isSql = protocol === "postgres" || protocol === "mysql";
  if (answer === null || answer.isError || access.writes.length === 0 || !(isSql || protocol === "mongodb"))
    return null;
  // Ignore misleading row counts: `WITH` reports the rows of its last SELECT, and a MySQL upsert counts an
  // updated row twice.
  if (/^with\b/i.test(kind) || (protocol === "mysql" && action?.write === "upsert")) return null;
  const digits = ROW_COUNT.exec(isSql ? answer.summary.replace(/\{.*/s, "") : answer.summary)
    ?.slice(1)
    .find(Boolean);
  if (digits !== undefined) return Number(digits);
  return isSql && answer.summary.startsWith("{") ? 1 : null;
}

/**
 * Returns a suffix such as ", then rolled back". @param rest the write, followed by the remaining calls of
 * its transaction
 */
function endText(rest: readonly Call[]): string {
  const last = rest.at(-1) as Call;
  const outcome = transactionOutcome(last, last.answer);
  if (outcome === "rolled-back") return ", then rolled back";
  if (outcome === "open") return ", never committed";
  if (outcome !== "committed")
    return last.receivedAt === null ? ", never committed" : ", but the commit was not confirmed";
  return rest.some(({ action }) => action?.undoesPart === true)
    ? ", unless a rollback to a savepoint undid it"
    : "";
}

export function pageRows(rows: readonly ChangedRow[], calls: readonly Call[]): PageRow[] {
  return rows.map(({ table, keyFields, before, after }) => {
    const textOf = (row: ChangedRow["after"], name: string): string | null =>
      row === null || !(name in row) ? null : JSON.stringify(row[name]);
    const fields = Object.keys({ ...before, ...after })
      .filter((name) => !keyFields.includes(name) && textOf(before, name) !== textOf(after, name))
      .map((name) => {
        const [from = null, to = null] = [before, after]
          .map((row) => textOf(row, name))
          .map((text) => text && shortened(text, VALUE_LENGTH_MAX));
        return { name, before: from, after: to };
      });
    return {
      table,
      change: before === null ? "inserted" : after === null ? "deleted" : "updated",
      key: keyFields
        .map((name) => `${name} ${shortened(textOf(after ?? before, name) ?? "", VALUE_LENGTH_MAX)}`)
        .join(", "),
      fields,
      writers: calls
        .filter((call) => writesTo(call, table) && call.answer?.isError === false && rowCountOf(call) !== 0)
        .map(({ id }) => id),
    };
  });
}
