import { optionsGiven } from "../../engine/plan/given.ts";
import { shown } from "../../engine/plan/load/load-problem.ts";
import { didYouMean, oneOf } from "../../engine/text/suggest.ts";
import { ownCommand } from "../../campaign/report/text/command-line.ts";
import { exportLines as linesOf } from "../../campaign/report/export/index.ts";
import { EXPORT_KINDS, type ExportKind } from "../../campaign/report/export/kinds.ts";
import { htmlPage as pageOf, type PageOptions } from "../../campaign/report/html/index.ts";
import { reasonOf } from "../../engine/registry/expected-violations.ts";
import { outputPieces } from "../../engine/files/output.ts";
import type { Replay } from "../../engine/trace/replay.ts";
import { registryOf } from "../../engine/registry/outcome-registry.ts";
import { registry } from "./registry.ts";
import { thisWriter } from "../../campaign/report/run/trace-lines.ts";

type Writer = PageOptions["writer"];

/**
 * Returns a self-contained HTML page that shows a run.
 *
 * @param options.command the command that replays the run; by default, one that replays the plan from a file
 * @param options.whyExpected returns the reason why a violation is not a failure; by default, that the policy
 * does not guarantee the invariant
 */
export function htmlPage(replay: Replay, options?: Partial<PageOptions>): string {
  const given = optionsGiven("htmlPage", options, {
    command: true,
    whyExpected: true,
    writer: true,
    explanation: true,
    source: true,
    timeline: true,
    facts: true,
    isReal: true,
  });
  const { plan } = replayGiven(replay).outcome;
  const { command, whyExpected, writer, ...others } = given;
  return pageOf(replay, {
    ...others,
    command: command ?? ownCommand("replay", `${plan.scenario}.plan.json`),
    whyExpected: whyExpected ?? reasonOf(registryOf(replay.outcome, registry), plan, false),
    writer: writer ?? thisWriter(),
  });
}

/**
 * Converts a run to another tool's format. Returns the text in chunks.
 *
 * @param writer the program to name in the output; by default, this version of cache-sim
 * @throws RangeError for an unknown format
 */
export function exportLines(kind: ExportKind, replay: Replay, writer?: Writer): Iterable<string> {
  if (!EXPORT_KINDS.includes(kind)) {
    const meant = typeof kind === "string" ? didYouMean(kind, EXPORT_KINDS) : "";
    throw new RangeError(
      `exportLines: expected ${oneOf("formats", EXPORT_KINDS)}, got ${shown(kind)}${meant}`,
    );
  }
  const { outcome } = replayGiven(replay);
  const whyExpected = reasonOf(registryOf(outcome, registry), outcome.plan, false);
  return outputPieces(linesOf(kind, replay, writer ?? thisWriter(), whyExpected));
}

function replayGiven(given: Replay): Replay {
  if (given?.outcome?.plan !== undefined && Array.isArray(given.events)) return given;
  throw new RangeError(`expected the result of replay(plan), got ${shown(given)}`);
}
