/**
 * Detects that a service recorded a failure: it stores or returns a value that never occurs without a fault.
 */
import { fieldsOf } from "../../workloads/openapi/json.ts";
import type { TrialResponse } from "../observation.ts";
import { type Fields, isTime, type RowChange } from "../outcome.ts";

const itemsOf = (value = "null"): string[] => value.split(", ");
const isEmpty = (item: string): boolean => item === "null" || item === '""';
const isNumber = (item: string): boolean => /^"?-?[\d.]+"?$/.test(item);
const hasDigit = (item: unknown): boolean => /\d/.test(String(item));

/** All values that a request's rows take on during a fault-free run. */
export class UsualValues {
  private readonly whole: readonly RowChange[];
  private readonly passing: readonly RowChange[];

  /**
   * @param whole the rows after the request @param passing the rows between its writes, and those that change
   * without it
   */
  constructor(whole: readonly RowChange[], passing: readonly RowChange[]) {
    this.whole = whole;
    this.passing = passing;
  }

  /**
   * Whether the row records a failure: a status like `failed`, text in a normally empty column, or an entry
   * that reverses another.
   */
  hasMark(row: RowChange): boolean {
    const isOfRequest = this.whole.some(({ table }) => table === row.table) || this.refersToRequest(row);
    return isOfRequest && [...(row.after?.keys() ?? [])].some((name) => this.isMark(row, name));
  }

  /**
   * Whether the field differs only because a worker records its retries there, as an attempt count or the
   * last error.
   */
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
      // A new value suggests a recorded failure, unless it is an id, a timestamp or a serial number such as
      // `INV-2`.
      return item !== "new" && item !== "a time" && !(hasDigit(item) && usual.some(hasDigit));
    });
  }

  private valuesOf(table: string, name: string): string[] {
    return [...this.whole, ...this.passing]
      .filter((row) => row.table === table)
      .flatMap(({ before, after }) => [...itemsOf(before?.get(name)), ...itemsOf(after?.get(name))]);
  }

  /**
   * Whether another field, such as a status, changes along with the counter. A lone counter, such as likes,
   * is a real effect.
   */
  private hasStages({ table, before, after }: RowChange, counter: string): boolean {
    const earlier = [before, ...this.passing.filter((row) => row.table === table).map((row) => row.after)];
    const isOther = (fields: Fields | null): boolean =>
      [...(fields ?? [])].some(([name, value]) => name !== counter && after?.get(name) !== value);
    return earlier.some(isOther);
  }

  /**
   * Whether the row shares a value with the request's rows, as a dead-letter entry does and a row added at
   * restart does not.
   */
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
 * Whether the response reports success. A 2xx or 3xx status is not enough: forms report errors with a
 * redirect, and some APIs with a flag or status in the body.
 *
 * @param usual the responses of fault-free runs
 */
export function isAcknowledged(answer: TrialResponse, usual: readonly TrialResponse[]): boolean {
  const headOf = ({ output, status }: TrialResponse): string =>
    `${status} ${status >= 300 && String(fieldsOf(output)["location"]).replaceAll(/[\w-]*\d[\w-]*/g, "")}`;
  function isFlag([name, value]: [string, unknown]): boolean {
    const values = new Set(usual.map(({ body }) => fieldsOf(body)[name] ?? null));
    const [expected] = values;
    if (values.size > 1 || value === expected) return false;
    // A changed flag signals an error, except a `true` in a normally absent field, which only marks a
    // duplicate request.
    if (typeof value === "boolean") return !value || expected === false;
    return (
      typeof value === "string" && value !== "" && !isTime(value) && !(hasDigit(value) && hasDigit(expected))
    );
  }
  const fields = typeof answer.body === "object" ? Object.entries(fieldsOf(answer.body)) : [];
  return answer.isAccepted && usual.some((each) => headOf(each) === headOf(answer)) && !fields.some(isFlag);
}
