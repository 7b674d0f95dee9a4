/**
 * The git-ignored file that holds the recorded values of a request file's placeholders. It may be missing.
 */
import { existsSync } from "node:fs";
import { readUserText, UnreadableError } from "../../../../engine/files/env-file.ts";
import { WorkloadError } from "../../generated-workload.ts";
import { isId, isObject, parsedJson } from "../../openapi/json.ts";
import type { RecordedValues } from "./script.ts";
import { basename, dirname, join } from "../../../nodejs/host/paths.ts";

const isValues = (list: unknown): list is RecordedValues =>
  Array.isArray(list) && list.every((each) => each === null || each === "" || isId(each));

export const valuesFileOf = (requestsFile: string): string =>
  join(dirname(requestsFile), ".cache-sim", `${basename(requestsFile).replace(/\.\w+$/, "")}.json`);

export const valuesText = (recorded: ReadonlyMap<string, RecordedValues>): string =>
  `${JSON.stringify(Object.fromEntries(recorded))}\n`;

/** @throws WorkloadError, whose message never quotes the content */
export function readValues(
  requestsFile: string,
  remedy = "run init --from again",
): Map<string, RecordedValues> {
  const path = valuesFileOf(requestsFile);
  if (!existsSync(path)) return new Map();
  let data: unknown;
  try {
    data = parsedJson(readUserText(path, path));
  } catch (error) {
    throw error instanceof UnreadableError ? new WorkloadError(error.message) : error;
  }
  if (!isObject(data) || !Object.values(data).every(isValues))
    throw new WorkloadError(`${path} is damaged: delete it, or ${remedy}`);
  return new Map(Object.entries(data as Record<string, RecordedValues>));
}
