/**
 * Schemas for the plain fields of scenarios and studies. Each has an upper limit, so that oversized input is
 * rejected.
 */

import { z } from "zod";

export const storyText = z.string().trim().min(1).max(10_000);

export function textUpTo(lengthMax: number): z.ZodString {
  return z.string().min(1).max(lengthMax);
}

export function wholeNumber(min: number, max: number): z.ZodNumber {
  return z.number().int().min(min).max(max);
}

export function nonEmptyList<Item extends z.ZodType>(item: Item, lengthMax: number): z.ZodArray<Item> {
  return z.array(item).min(1).max(lengthMax);
}
