/** A service has noted a failure if it stores or answers a value that it never has without a fault, whatever that value is called. */
import { fieldsOf } from "../../workloads/openapi/json.ts";
import type { TrialResponse } from "../observation.ts";
import { type Fields, isTime, type RowChange } from "../outcome.ts";

const itemsOf = (value = "null"): string[] => value.split(", ");
const isEmpty = (item: string): boolean => item === "null" || item === '""';
const isNumber = (item: string): boolean => /^"?-?[\d.]+"?$/.test(item);
const hasDigit = (item: unknown): boolean => /\d/.test(String(item));

/** The values that the rows of a request have at any moment of a run without a fault. */
export class UsualValues {
  private readonly whole: readonly RowChange[];
  private readonly passing: readonly RowChange[];

  /** @param passing the rows between its steps, and those that change without it */
  constructor(whole: readonly RowChange[], passing: readonly RowChange[]) {
    this.whole = whole;
    this.passing = passing;
  }

  /** Such as the status `failed`, a text in a column that else stays empty, or an entry that reverses another. */
  hasMark(row: RowChange): boolean {
    const isOfRequest = this.whole.some(({ table }) => table === row.table) || this.refersToRequest(row);
    return isOfRequest && [...(row.after?.keys() ?? [])].some((name) => this.isMark(row, name));
  }

  /** The row is as it should be, but for what a worker notes about its attempts: their count, or the last error. */
  isNote(row: RowChange, usual: RowChange, name: string): boolean {
    const [got, expected] = [row, usual].map(({ after }) => after?.get(name) ?? "null") as [string, string];
    if (isEmpty(expected)) return this.isMark(row, name);
    const [before, once, now] = [row.before?.get(name) ?? "0", expected, got].map((text) =>
      Number(text.replaceAll('"', "")),
    ) as [number, number, number];
    return (
      [0, 1].includes(once - before) && Number.isInteger(now) && now > once && this.hasStages(usual, name)
    );
  }

  private isMark({ table, before, after }: RowChange, name: string): boolean {
    const usual = [...this.valuesOf(table, name), ...itemsOf(before?.get(name))].filter(
      (each) => !isEmpty(each),
    );
    return itemsOf(after?.get(name)).some((item) => {
      if (isEmpty(item) || usual.includes(item)) return false;
      if (usual.length === 0) return true;
      if (isNumber(item)) return usual.includes(item.includes("-") ? item.replace("-", "") : `-${item}`);
      // `INV-2` is another value of the kind of `INV-1`, and so is a new id.
      return item !== "new" && item !== "a time" && !(hasDigit(item) && usual.some(hasDigit));
    });
  }

  private valuesOf(table: string, name: string): string[] {
    return [...this.whole, ...this.passing]
      .filter((row) => row.table === table)
      .flatMap(({ before, after }) => [...itemsOf(before?.get(name)), ...itemsOf(after?.get(name))]);
  }

  /** Another field of the row moves on too, as a status does. A mere counter, such as of likes, is the effect itself. */
  private hasStages({ table, before, after }: RowChange, counter: string): boolean {
    const earlier = [before, ...this.passing.filter((row) => row.table === table).map((row) => row.after)];
    const isOther = (fields: Fields | null): boolean =>
      [...(fields ?? [])].some(([name, value]) => name !== counter && after?.get(name) !== value);
    return earlier.some(isOther);
  }

  /** A dead letter has a value of the request. The row that a program adds when it starts again has none. */
  private refersToRequest({ after }: RowChange): boolean {
    const items = [...(after?.values() ?? [])].flatMap((value) => itemsOf(value));
    const isShared = (own: string): boolean =>
      items.includes(own) || (own.length >= 8 && items.some((item) => item.includes(own.slice(1, -1))));
    return this.whole.some(
      ({ table, key, after: fields }) =>
        items.some((item) => item.includes(`new ${table} `)) ||
        [key, ...(fields?.values() ?? [])]
          .flatMap((value) => itemsOf(value))
          .some((own) => !/^(?:|null|""|true|false|0|new|a time)$/.test(own) && isShared(own)),
    );
  }
}

/**
 * Whether the service has answered as if nothing had gone wrong. A form reports an error with a redirect, and some APIs with a flag or
 * a status in the body.
 *
 * @param usual the answers of runs without a fault
 */
export function isAcknowledged(answer: TrialResponse, usual: readonly TrialResponse[]): boolean {
  const headOf = ({ output, status }: TrialResponse): string =>
    `${status} ${status >= 300 && String(fieldsOf(output)["location"]).replaceAll(/[\w-]*\d[\w-]*/g, "")}`;
  function isFlag([name, value]: [string, unknown]): boolean {
    const values = new Set(usual.map(({ body }) => fieldsOf(body)[name] ?? null));
    const [expected] = values;
    if (values.size > 1 || value === expected) return false;
    // A `true` in a field that is else absent tells of a repeat.
    if (typeof value === "boolean") return !value || expected === false;
    return (
      typeof value === "string" && value !== "" && !isTime(value) && !(hasDigit(value) && hasDigit(expected))
    );
  }
  const fields = typeof answer.body === "object" ? Object.entries(fieldsOf(answer.body)) : [];
  return answer.isAccepted && usual.some((each) => headOf(each) === headOf(answer)) && !fields.some(isFlag);
}
