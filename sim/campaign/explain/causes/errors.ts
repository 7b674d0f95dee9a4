/** Finds the statement that threw an error before the failure, with its callers. */
import { placesOfSites, withCallSites } from "../../../engine/instrument/policy-frames.ts";
import { knownSecrets } from "../../../engine/text/secrets.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import { noteAt } from "../step-source.ts";
import type { Fact } from "./fact.ts";
import type { FailingRun } from "./failing-run.ts";
import type { NodeWatch } from "./node-watch.ts";
import type { ProbedRuns } from "./probed-runs.ts";

const MESSAGE_LENGTH_MAX = 80;

/**
 * Reports the error that the violation names. Any other failure may follow from a mistake such as a
 * TypeError.
 */
export async function errorFacts(
  runs: ProbedRuns,
  { plan, source, violation, code, failedAtUs }: FailingRun,
): Promise<Fact[]> {
  const named: Fact[] = [];
  const others: Fact[] = [];
  // The watch first reports when a node starts, before any code of the policy runs.
  let watch: NodeWatch | undefined;
  await withCallSites(
    (error, sites) => {
      const [thrownAt, ...callers] = placesOfSites(runs.code, sites);
      if (thrownAt === undefined || watch === undefined || watch.isLooking || watch.timeUs > failedAtUs)
        return;
      const thrown = noteAt(source, thrownAt);
      // V8 quotes the code in some messages, and this code has probes.
      const [message = ""] = error.message.split(/\S*\$recording/);
      const isNamed = message !== "" && violation.summary.includes(message.slice(0, MESSAGE_LENGTH_MAX / 2));
      const facts = isNamed
        ? named
        : error instanceof TypeError || error instanceof ReferenceError
          ? others
          : [];
      if (facts.length > 0) return;
      const all = code.linesOf([thrownAt, ...callers]);
      // The outermost function decided to run all the others.
      const lines = all.length > 3 ? [...all.slice(0, 2), ...all.slice(-1)] : all;
      const text = shortened(
        knownSecrets.hideKnown(message === error.message ? String(error) : error.name),
        MESSAGE_LENGTH_MAX,
      );
      const isShown = lines[0]?.line === thrown.line;
      facts.push({
        kind: "error",
        ...watch.moment,
        error: text,
        lines: isShown ? lines : [thrown, ...lines],
      });
    },
    () => runs.run(plan, { isWhole: true, listener: { lostMemory: (_, own) => void (watch = own) } }),
  );
  return named.length > 0 ? named : others;
}
