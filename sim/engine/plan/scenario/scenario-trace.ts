import { z } from "zod";
import type { RecordedTrace } from "../recorded/recording.ts";
import { WORKLOAD_KINDS } from "../workload-kinds.ts";
import { textUpTo, wholeNumber } from "./bounded-values.ts";

const column = z.union([textUpTo(200), wholeNumber(1, 1000)]);

export const ROWS_MAX = 100_000;

export const scenarioTrace = z
  .strictObject({
    file: textUpTo(1024).describe(
      "A CSV file, relative to the scenario file. It may be compressed with gzip.",
    ),
    columns: z
      .strictObject({
        key: column.describe("The column that holds the key."),
        operation: column
          .optional()
          .describe("The column that holds the operation; without it, kinds are drawn from `mix`."),
        time: column
          .optional()
          .describe(
            "The column that holds the time, as a number or date that never decreases; without it, clients act in rounds as usual.",
          ),
      })
      .describe("Which columns to read, by the names of the first row or by their numbers from 1."),
    header: z
      .boolean()
      .optional()
      .describe(
        "Whether the first row has names. Default: when a column is given by its name, or text stands above numbers.",
      ),
    delimiter: z
      .string()
      .regex(/^[^"\r\n]$/, "expected one character other than a quote or a line break")
      .optional()
      .describe("The field separator. Default: the comma, semicolon, tab or bar that the file has."),
    decimal: z
      .enum([".", ","])
      .optional()
      .describe("The decimal separator in times. Default: detected from the file."),
    dates: z
      .enum(["day-first", "month-first"])
      .optional()
      .describe("Whether 01/02/2024 is in February or in January. Default: detected from the file."),
    operations: z
      .record(textUpTo(200), z.enum(WORKLOAD_KINDS))
      .optional()
      .describe(
        "What the values of the operation column mean. Default: get, read, set, write, put, add, replace, delete, " +
          "remove, cas, touch, in any case.",
      ),
    rows: wholeNumber(1, ROWS_MAX)
      .default(10_000)
      .describe(
        "How many rows are read, from the first. A run takes a stretch of them, another one for every seed.",
      ),
  })
  .describe(
    "A recorded trace: which operations, on which keys, and when. Times keep their proportions and fill the run.",
  );

export type ScenarioTrace = z.infer<typeof scenarioTrace> & {
  readonly recording?: RecordedTrace | undefined;
};
