import type { Data, RecordedOperation } from "./formats/recorded-history.ts";

/**
 * A number and a text of the same digits are two values. Clients that read texts where numbers were written make a
 * right history wrong, and nothing in it looks odd, so it is said.
 *
 * @param wrong the operations of a certificate
 * @param all those on the same object
 */
export function lookAlikeNotes(
  wrong: readonly RecordedOperation[],
  all: readonly RecordedOperation[],
): string[] {
  const given = new Set(all.flatMap(({ input }) => parts(input)));
  for (const found of wrong.flatMap(({ output }) => parts(output))) {
    const other = typeof found === "number" ? String(found) : found === "" ? Number.NaN : Number(found);
    if (given.has(found) || !given.has(other) || String(other) !== String(found)) continue;
    const [number, text] = typeof found === "number" ? ["returned", "given"] : ["given", "returned"];
    return [
      `The number ${found} was ${number} and the text "${found}" ${text}, which are two values: perhaps a client turns ` +
        "one into the other.",
    ];
  }
  return [];
}

/** The numbers and texts in a value, or in a list of values. */
function parts(value: Data): (number | string)[] {
  const values = Array.isArray(value) ? value : [value];
  return values.filter((part) => typeof part === "number" || typeof part === "string");
}
