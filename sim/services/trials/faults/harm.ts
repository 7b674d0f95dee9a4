/** Describes the damage of a partial failure: leftover or missing rows, and wrong read results. */
import { shortened } from "../../../engine/text/shortened.ts";
import { asSent } from "../aliases.ts";
import { textOf } from "../outcome.ts";
import { withoutSharedItems } from "../steps.ts";
import type { Wording } from "../trial-context.ts";
import type { Left, ReadDifference } from "./effect-diff.ts";
import { LENGTH_MAX, stuckText } from "./summary.ts";
import type { Suspect } from "./verdict.ts";

const ROWS_MAX = 4;

export function damageOf({ attempt, verdict: { kind, stage } }: Suspect, { labelOf }: Wording): string[] {
  if (kind === "crash" || kind === "hang") return [];
  const { rows, missing, extra, doubled, unlikeAll } = stage.diff;
  const { aliases } = stage.seen;
  const counterpartOf = (row: Left): Left | undefined =>
    (missing.includes(row) ? extra : kind !== "twice" && extra.includes(row) ? missing : []).find(
      ({ table, key }) => table === row.table && key === row.key,
    );
  function listed(title: string, list: readonly Left[]): string[] {
    const texts = list
      .slice(0, ROWS_MAX)
      .map((row) => shortened(asSent(rowText(row, counterpartOf(row)), aliases), LENGTH_MAX.row));
    const rest = list.length > ROWS_MAX ? `; and ${list.length - ROWS_MAX} more` : "";
    return list.length === 0 ? [] : [`${title}: ${texts.join("; ")}${rest}.`];
  }
  // The listed calls include the retry, so say if the state is the one from before it.
  const when = attempt.retry !== null && stage === attempt.first ? " before the retry" : "";
  function readText({ read, field, ...values }: ReadDifference): string {
    const {
      got,
      expected: [expected = ""],
    } = withoutSharedItems({ got: values.got, expected: [values.expected] });
    const value = (text: string): string => shortened(asSent(text, aliases), LENGTH_MAX.value);
    return field === "(status)"
      ? `${labelOf(read.request.f)} gets ${got}${when}; without the fault, ${expected}.`
      : `${labelOf(read.request.f)} shows ${field.replace(/^\[\]\.(.*)/, "the $1 of its items") || "the body"} as ${value(got)}${when}; ${attempt.fault === null ? "expected" : kind === "early-job" ? "with a slow commit, it is" : "without the fault, it is"} ${value(expected)}.`;
  }
  const isVisible =
    unlikeAll !== null && kind !== "stuck" && (kind !== "half-done" || stage.diff.unlikeNone !== null);
  const seconds = Math.round(attempt.waitedMs / 1000);
  function rowTexts(): string[] {
    if (kind === "unseen") return [];
    if (kind === "twice") return listed("Done twice", doubled);
    if (kind === "wrong-order") return [...listed("Stored", extra), ...listed("Missing", missing)];
    if (kind === "early-job")
      return [
        ...listed("Stored if the background work is slow", rows),
        ...listed("Stored if the commit is slow", missing),
      ];
    return [
      ...listed(`Left behind ${seconds} s later${when && `,${when}`}`, rows),
      ...listed(`Missing${when}`, missing),
    ];
  }
  const state = rowTexts();
  if (attempt.outlastsDay === true)
    state.push(
      `${stuckText(stage.diff)}, even a day later. Without the fault, that value is only temporary.`,
    );
  return [...state, ...(isVisible ? [readText(unlikeAll)] : [])];
}

/** Spells out the placeholders that replace timestamps and values that differ between runs. */
function fieldText(name: string, value: string): string {
  if (value === "new") return `a new value in ${name}`;
  return value === "a time" ? `a timestamp in ${name}` : `${name} ${value}`;
}

/** @param counterpart another version of the same row. Fields that are equal in both are omitted */
function rowText({ table, key, before, after, isOutside }: Left, counterpart: Left | undefined): string {
  // Without a primary key, a row is identified by its earlier values.
  const earlier =
    before !== null && key === textOf(before)
      ? `(before: ${[...before].map(([name, value]) => fieldText(name, value)).join(", ")})`
      : null;
  if (after === null)
    return `the deletion of ${earlier === null ? `row ${key} of ${table}` : `a row of ${table} ${earlier}`}`;
  const isTelling = ([name, value]: readonly [string, string]): boolean =>
    counterpart?.after?.get(name) !== value &&
    (before === null
      ? !/^(?:"?new\b|a time|null)/.test(value) && name !== "path"
      : before.get(name) !== value);
  const was = (name: string): string =>
    earlier === null && /^-?[\d.]+$/.test(before?.get(name) ?? "") ? ` (was ${before?.get(name)})` : "";
  const fields = [...after]
    .filter(isTelling)
    .map(([name, value]) => fieldText(name.replace(/^body\./, ""), value) + was(name));
  if (earlier !== null && !isOutside)
    return `a row of ${table}${fields.length === 0 ? "" : ` that now has ${fields.join(", ")}`} ${earlier}`;
  const stored = before === null ? `a new row of ${table}` : `row ${key} of ${table}`;
  const sent = table === "mails" ? "a mail" : table;
  const row = isOutside ? sent : stored;
  return fields.length === 0 ? row : `${row} with ${fields.join(", ")}`;
}
