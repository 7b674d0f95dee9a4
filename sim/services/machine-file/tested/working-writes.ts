/**
 * Enforces the `workingWrites` minimum. Writes that once worked may stop working, for example in a checkout
 * that lacks a file.
 */
import { counted, shortList } from "../../../engine/check/wording.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import type { Writes } from "./writes.ts";

const ANSWER_LENGTH_MAX = 400;

/**
 * Lists the failing writes with the service's responses: one for each rejected body, and one example for each
 * other cause.
 */
const failedWrites = ({ causes }: Writes): string =>
  causes
    .map(({ cause, summary, operations }) => {
      const labels = operations.map(({ label, answer }, at) =>
        (at > 0 && cause !== "body") || answer === null
          ? label
          : `${label} (${shortened(answer, ANSWER_LENGTH_MAX)})`,
      );
      return `${summary}: ${shortList(labels)}`;
    })
    .join("; ");

/**
 * Returns an error message if fewer than `expected` writes work.
 *
 * @param missing git-ignored files that the operations need and this checkout lacks
 * @param requestFile the file that defines the requests
 */
export function shortfallOf(
  writes: Writes,
  expected: number,
  missing: readonly string[],
  requestFile = "the machine file",
): string | undefined {
  const { workedCount, causes } = writes;
  if (workedCount >= expected) return undefined;
  const others =
    causes.length === 0 ? "The other operations no longer exist" : `The others: ${failedWrites(writes)}`;
  const lower = `set workingWrites: ${workedCount}`;
  const rejected = causes.find(({ cause }) => cause === "body")?.operations.map(({ label }) => label);
  const copy =
    missing.length > 0 ? `This checkout lacks ${shortList(missing)}, which git ignores: copy it here.` : "";
  const repair =
    rejected === undefined
      ? `If that is intended, ${lower}`
      : `If the API has changed, edit ${shortList(rejected)} in ${requestFile} to fit the service's error, or record again`;
  return [
    `workingWrites expects ${counted(expected, "writing operation")} to work without faults, and ${workedCount} ${workedCount === 1 ? "does" : "do"}, so a run would test less.`,
    `${others}.`,
    copy,
    repair,
  ]
    .filter(Boolean)
    .join(" ");
}
