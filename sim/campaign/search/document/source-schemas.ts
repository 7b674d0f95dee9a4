/** The parts of a campaign's report that describe the user's source files. */
import { z } from "zod";
import { CONDITION_KINDS, GAP_KINDS, OUTCOME } from "../../../engine/contract/source-tally.ts";

const count = z.int().min(0);
const text = z.string();

export const codePointsSchema = z
  .array(z.tuple([z.enum(["statement", "function", "branch", "catch"]), count, count, text]))
  .describe("Kind, line, column, and the name of a function or the number of an arm.");

const condition = z.strictObject({
  kind: z.enum(CONDITION_KINDS),
  line: count,
  column: count,
  text,
  parts: z.tuple([text, text, text]).optional(),
  option: text.optional(),
});

export const sourceTallySchema = z.strictObject({
  file: text,
  digest: text,
  outline: z
    .strictObject({ text, points: codePointsSchema, conditions: z.array(condition) })
    .optional()
    .describe("Present only in the first row with this digest."),
  runCount: count,
  reached: z.array(count).describe("The number of runs that reached each point."),
  outcomes: z
    .array(count)
    .describe(
      `For each condition, the number of runs with each outcome: ${Object.keys(OUTCOME).join(", ")}.`,
    ),
  extremes: z
    .array(z.tuple([z.number(), z.number(), z.number(), z.number()]).nullable())
    .describe("For each condition, the lowest and highest value of its left side, then of its right side."),
});

export const unexercisedSchema = z.strictObject({
  policy: text,
  kind: z.enum(GAP_KINDS),
  file: text,
  line: count,
  runCount: count.describe("The number of runs that exercised the place."),
  summary: text,
});
