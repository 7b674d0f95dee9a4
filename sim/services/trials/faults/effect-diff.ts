/** Compares what a request has left with its whole effect, and with none. */
import type { Effect } from "../../effects/effect.ts";
import { fieldsOf, wordsOf } from "../../workloads/openapi/json.ts";
import type { Answer } from "../observation.ts";
import { type Fields, type Outcome, type RowChange, textOf } from "../outcome.ts";
import { QUEUE_KEY } from "../settings.ts";

/** The request without a fault, and no request. Both have waited as long as the trial. */
export interface Controls {
  readonly all: Outcome;
  readonly none: Outcome;
  /** No request, as long as `all` has waited. It differs from `none` for a retry, which is younger than its trial. */
  readonly beside: Outcome;
}

export interface Left extends RowChange {
  /** A call to a provider, or a mail. */
  readonly isOutside: boolean;
  /** It moves money or goods, or the machine file says that it must be exact. */
  readonly isCritical: boolean;
}

export interface EffectDiff {
  /** `recorded`: the service has noted that the request failed. `more`: something was done twice. */
  readonly extent: "all" | "none" | "recorded" | "partial" | "more";
  /** What is there. */
  readonly rows: readonly Left[];
  /** What the whole effect has and this lacks, and the other way round. */
  readonly missing: readonly Left[];
  readonly extra: readonly Left[];
  readonly doubled: readonly Left[];
  /** A read that does not show the whole effect, and one that shows something of it. */
  readonly unlikeAll: ReadDifference | null;
  readonly unlikeNone: ReadDifference | null;
}

export interface ReadDifference {
  readonly read: Answer;
  readonly field: string;
  readonly got: string;
  readonly expected: string;
}

export interface Judging {
  readonly isProvider: (machine: string) => boolean;
  readonly isCritical: (table: string) => boolean;
}

/** What workers note about their attempts. */
const ATTEMPTS = /\b(?:attempts?|tries|retry|retries|errors?|locked by)\b/;
const FAILED =
  /^"[\w -]{0,20}(?:fail|error|reject|cancel|declin|abort|refund|revers|void|dead|rolled|expired|abandon|time.?out|timed.out)[\w -]{0,20}"$/i;
const FAILURE_FIELD = /(?:error|fail(?:ed|ure))_?(?:at|message|reason|code)?$/i;
const FAILURE_TABLE = /fail|dead_?letter|dlq/i;
/** Other calls to providers may only ask, log or notify. */
const MONEY =
  /\b(?:charge|pay|payment|payout|refund|transfer|capture|debit|withdraw|withdrawal|invoice|subscription|purchase|order|shipment|booking)s?\b/;
const MONEY_FIELD = /^(?:amount|cents|currency)|(?:amount|cents)$/i;
/** As the last word of a route. */
const QUERY =
  /\b(?:track|analytics|metric|event|log|quote|rate|estimate|tax|validate|verify|check|search|preview)s?$/;
const COMPENSATION = /^DELETE |refund|cancel|void|revers|release/i;
export const MISSING = "missing";

/** `locked by` for `lockedBy`, so that a pattern can match whole words. */
export const wordsIn = (name: string): string => wordsOf(name).join(" ");

/** New ids are named after the content of their rows, which would spread each difference to all rows that refer to them. */
const withoutNames = (text: string): string => text.replaceAll(/"?new [^\s"]+ \d+"?/g, "new");

function contentOf(fields: Fields | null): Fields | null {
  const content = [...(fields ?? [])].filter(([name]) => !ATTEMPTS.test(wordsIn(name.replace(/.*\./, ""))));
  return fields && new Map(content.map(([name, value]) => [name, withoutNames(value)]));
}

const identityOf = ({ table, key, after }: RowChange): string =>
  `${table} ${key} ${after === null ? "deleted" : textOf(contentOf(after))}`;

function without<T extends RowChange>(rows: readonly T[], others: readonly RowChange[]): T[] {
  const left = others.map(identityOf);
  return rows.filter((row) => left.splice(left.indexOf(identityOf(row)) >>> 0, 1).length === 0);
}

export function diffOf(outcome: Outcome, { all, none, beside }: Controls, judging: Judging): EffectDiff {
  const effects = [outcome, all].flatMap(({ observation }) => observation.effects);
  function leftIn({ rows }: Outcome, idle: Outcome): Left[] {
    const changed = rows.filter(
      ({ before, after }) =>
        before === null || after === null || textOf(contentOf(before)) !== textOf(contentOf(after)),
    );
    return without(changed, idle.rows).map((row) => {
      const effect = effects.find(({ table }) => table === row.table) as Effect;
      const isOutside = judging.isProvider(effect.machine) && effect.keyFields.length === 0;
      return {
        ...row,
        isOutside,
        isCritical: judging.isCritical(row.table) || (isOutside && movesMoney(effect)),
      };
    });
  }
  const whole = leftIn(all, beside);
  const isOfRequest = ({ table }: RowChange): boolean => whole.some((row) => row.table === table);
  const found = leftIn(outcome, none);
  const rows = found.filter(isOfRequest);
  // A refund takes back a charge.
  const machineOf = ({ table }: RowChange): unknown =>
    effects.find((effect) => effect.table === table)?.machine;
  for (const undoing of found.filter(
    (row) => row.isOutside && !isOfRequest(row) && COMPENSATION.test(row.table),
  ))
    rows.splice(rows.findLastIndex((row) => row.isOutside && machineOf(row) === machineOf(undoing)) >>> 0, 1);

  const [missing, extra] = [without(whole, rows), without(rows, whole)];
  const newCount = (list: readonly Left[], table: string): number =>
    list.filter((row) => row.table === table && row.before === null).length;
  const doubled = extra.filter((row) =>
    row.before === null
      ? newCount(whole, row.table) > 0 && newCount(rows, row.table) > newCount(whole, row.table)
      : missing.some((once) => once.table === row.table && once.key === row.key && isMultipleOf(row, once)),
  );
  const extent =
    missing.length + extra.length === 0
      ? "all"
      : doubled.some(({ isCritical }) => isCritical)
        ? "more"
        : isRecorded(outcome, all)
          ? "recorded"
          : rows.length === 0
            ? "none"
            : doubled.length > 0
              ? "more"
              : "partial";
  const [unlikeAll, unlikeNone] = [readDifference(outcome, all), readDifference(outcome, none)];
  return { extent, rows, missing, extra, doubled, unlikeAll, unlikeNone };
}

function movesMoney({ table, row }: Effect): boolean {
  const hasAmount = Object.keys(fieldsOf(row["body"])).some((name) => MONEY_FIELD.test(name));
  // An intent or a checkout session moves nothing until it is confirmed.
  const isUnconfirmed =
    /\b(?:intent|session)s?$/.test(wordsIn(table)) &&
    !/^"?true"?$/.test(JSON.stringify(fieldsOf(row["body"])["confirm"]));
  return (
    table !== "mails" &&
    !isUnconfirmed &&
    !QUERY.test(wordsIn(table)) &&
    (MONEY.test(wordsIn(table)) || hasAmount)
  );
}

/** Such as a balance that has grown by twice the amount. */
function isMultipleOf({ before, after }: RowChange, once: RowChange): boolean {
  const numberIn = (fields: Fields | null, name: string): number =>
    Number(fields?.get(name)?.replaceAll('"', ""));
  return [...(contentOf(after)?.keys() ?? [])].some((name) => {
    const times =
      (numberIn(after, name) - numberIn(before, name)) /
      (numberIn(once.after, name) - numberIn(before, name));
    return Number.isFinite(times) && times > 1.5;
  });
}

/** Such as a stock or a balance. */
export function changesNumber({ before, after }: RowChange): boolean {
  return [...(contentOf(after) ?? [])].some(
    ([name, value]) =>
      /^"?-?[\d.]+"?$/.test(value) && before !== null && !["null", value].includes(before.get(name) ?? value),
  );
}

/** The marks of a failure: a status, an error in a column, or a row among the failed jobs. */
function failureMarksIn({ rows, observation }: Outcome): string[] {
  const inRows = rows.flatMap(({ table, before, after }) =>
    [...(after ?? [])].flatMap(([name, value]) => {
      const isMark = FAILED.test(value) || (FAILURE_FIELD.test(name) && !/^(?:null|false|0|"")$/.test(value));
      return isMark && before?.get(name) !== value ? `${table} ${name}` : [];
    }),
  );
  const tables = observation.effects.filter(
    ({ table, count, row }) =>
      count > 0 &&
      (FAILURE_TABLE.test(table) ||
        (QUEUE_KEY.test(table) && JSON.stringify(row["key"]).endsWith(':failed"'))),
  );
  return [...inRows, ...tables.map(({ table }) => table)];
}

function isRecorded(outcome: Outcome, all: Outcome): boolean {
  const usual = failureMarksIn(all);
  return failureMarksIn(outcome).some((mark) => !usual.includes(mark));
}

/** A read that was not let in says nothing: a restart may have ended a session. */
export function readDifference(outcome: Outcome, control: Outcome): ReadDifference | null {
  for (const [at, read] of outcome.observation.reads.entries()) {
    const index = control.observation.reads.findIndex(({ request }) => request.id === read.request.id);
    const statuses = [read.status, control.observation.reads[index]?.status ?? 401];
    if (statuses.some((status) => [401, 403, 429].includes(status))) continue;
    const [own, other] = [outcome.reads[at], control.reads[index]].map((each) => contentOf(each ?? null)) as [
      Fields,
      Fields,
    ];
    const field = [...own.keys(), ...other.keys()].find((name) => own.get(name) !== other.get(name));
    if (field !== undefined)
      return { read, field, got: own.get(field) ?? MISSING, expected: other.get(field) ?? MISSING };
  }
  return null;
}

/** Whether the service has answered as if nothing had gone wrong. A form reports an error with a redirect, and some APIs with a flag. */
export function isAcknowledged(answer: Answer, usual: Answer): boolean {
  const flagsOf = ({ body, output, status }: Answer): string =>
    JSON.stringify([
      status,
      status >= 300 && String(fieldsOf(output)["location"]).replaceAll(/[\w-]*\d[\w-]*/g, ""),
      Object.entries(fieldsOf(body)).filter(
        ([name, value]) =>
          FAILED.test(JSON.stringify(value) ?? "") ||
          (value === false && !/dup|repe|repl|already/i.test(name)),
      ),
    ]);
  return answer.isAccepted && flagsOf(answer) === flagsOf(usual);
}
