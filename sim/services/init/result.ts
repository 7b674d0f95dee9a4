/** The schema of the output of `init --json`. It is published as docs/schemas/init.schema.json. */
import { z } from "zod";
import { STATUSES } from "./verdict.ts";
import { CAUSE_NAMES } from "../machine-file/tested/writes.ts";

const count = z.int().min(0);
const text = z.string();

export const initResultSchema = z
  .strictObject({
    kind: z.literal("cache-sim-init"),
    version: z.literal(1),
    file: text
      .nullable()
      .describe("The machine file. Null if init is blocked before there is anything to write."),
    status: z.enum(STATUSES).describe("Of the file as it is now."),
    isWritten: z.boolean().describe("Whether this command has created or changed the file."),
    summary: z
      .array(text)
      .describe("A summary of the project files that init read, and of the machines that it found."),
    changes: z
      .array(
        z.strictObject({
          action: z
            .enum(["add", "replace", "by-hand"])
            .describe("by-hand: the file computes that part, so init leaves it alone."),
          place: text,
          code: text,
        }),
      )
      .describe("Changes to an existing machine file. They are only proposed unless isWritten."),
    notes: z.array(text).describe("What the user should check."),
    trial: z.array(text).describe("What a run without faults has shown."),
    writes: z
      .strictObject({
        count,
        workedCount: count,
        causes: z.array(
          z.strictObject({
            cause: z.enum(CAUSE_NAMES),
            summary: text,
            operations: z.array(z.strictObject({ label: text, answer: text.nullable() })),
          }),
        ),
      })
      .describe("The operations that write, and why some do not work. Signing in is not counted."),
    needs: z
      .array(text)
      .optional()
      .describe("What a new checkout, such as that of CI, needs besides the files that git gets."),
    question: z
      .strictObject({
        problem: text,
        ways: z
          .array(z.strictObject({ flag: text, command: text, meaning: text }))
          .describe("Alternative answers to the question, the most likely first."),
        choices: z.array(text).describe("Likely values for the first way."),
      })
      .nullable()
      .describe("The one thing that blocks."),
    next: text
      .nullable()
      .describe("The command that writes the changes, or else the one that looks for bugs."),
  })
  .describe("What cache-sim init has found.");

export type InitResult = z.infer<typeof initResultSchema>;
