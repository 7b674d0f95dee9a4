/** Fewer writes may work than on the day when the machine file was written, as in a checkout that lacks a file. */
import { counted } from "../../../engine/check/wording.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import { listed } from "../../workloads/generated-workload.ts";
import type { Writes } from "./writes.ts";

const ANSWER_LENGTH_MAX = 140;

/** Those that do not work, the first of each cause with its answer. */
const failedWrites = ({ causes }: Writes): string =>
  causes
    .map(({ summary, operations }) => {
      const labels = operations.map(({ label, answer }, at) =>
        at > 0 || answer === null ? label : `${label} (${shortened(answer, ANSWER_LENGTH_MAX)})`,
      );
      return `${summary}: ${listed(labels)}`;
    })
    .join("; ");

/**
 * Undefined if enough of them work.
 *
 * @param missing private files that the operations would use
 */
export function shortfallOf(
  writes: Writes,
  expected: number,
  missing: readonly string[],
): string | undefined {
  const { workedCount, causes } = writes;
  if (workedCount >= expected) return undefined;
  const others = causes.length === 0 ? "The others are gone" : `The others: ${failedWrites(writes)}`;
  const copy =
    missing.length === 0
      ? ""
      : ` This checkout lacks ${listed(missing)}, which git does not get: copy it here.`;
  return (
    `workingWrites expects ${counted(expected, "writing operation")} to work without faults, and ${workedCount} ${workedCount === 1 ? "does" : "do"}, so a run would test less. ` +
    `${others}.${copy} To accept that, set workingWrites: ${workedCount}`
  );
}
