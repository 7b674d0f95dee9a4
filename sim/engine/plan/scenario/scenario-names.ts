import { z } from "zod";
import { countBetween } from "../../world/quantities/quantity.ts";
import { parseCount } from "../../world/quantities/quantity-text.ts";
import { nonEmptyList } from "./bounded-values.ts";

/** A list of machines or keys. A scenario gives either their number or their names. */
export const nameList = (
  what: string,
  item: z.ZodType<string>,
  least: number,
  most: number,
  listedMost = most,
) =>
  z
    .union([countBetween(least, most), nonEmptyList(item, listedMost)], {
      error: ({ input }) =>
        wrongCount(input, least, most) ?? `expected a number of ${what} or a list of their names`,
    })
    .describe(`How many ${what}, or a list of their names.`);

/**
 * What is wrong with a number in a field that also accepts something else. Undefined if the input is not a
 * number.
 */
export function wrongCount(input: unknown, least: number, most: number): string | undefined {
  if (typeof input !== "number" && !(typeof input === "string" && /^\s*\d+\s*$/.test(input)))
    return undefined;
  const parsed = parseCount(input, least, most);
  return "expected" in parsed ? `expected ${parsed.expected}` : undefined;
}

export function namesFrom(input: number | readonly string[], prefix: string): string[] {
  if (typeof input !== "number") return [...input];
  return Array.from({ length: input }, (_, i) => `${prefix}${i + 1}`);
}
