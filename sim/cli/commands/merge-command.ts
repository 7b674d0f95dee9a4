import { dirname } from "node:path";
import { campaignSummary } from "../../campaign/report/campaign/findings.ts";
import { renderKeptPlans } from "../../campaign/report/campaign/kept-plans.ts";
import { renderCampaign } from "../../campaign/report/campaign/terminal.ts";
import { isFailure, missingText } from "../../campaign/report/campaign/verdict.ts";
import { compareWith } from "../../campaign/search/document/baseline.ts";
import { mergeDocuments } from "../../campaign/search/document/merge-documents.ts";
import { type CliContext, pageFor, printLines, toAction } from "../context.ts";
import { EXIT, type ExitCode } from "../exit-code.ts";
import type { MergeFlags } from "../routes/merge.ts";
import { documentIn } from "./document-file.ts";
import { readShards } from "./read-shards.ts";
import { writeOutputs } from "./write-outputs.ts";

/** Merges the reports of the shards. The exit code is that of the whole campaign. */
async function merge(context: CliContext, flags: MergeFlags, ...files: string[]): Promise<ExitCode> {
  const { stdout, env } = context.process;
  const { shards, remarks } = readShards(files);
  const document = mergeDocuments(shards);
  const comparison = compareWith(document, flags.baseline === undefined ? null : documentIn(flags.baseline));
  const page = pageFor(stdout, env);
  const { rows, timings, campaign } = document;
  printLines(stdout, renderKeptPlans(document.keptPlans, page));
  printLines(stdout, renderCampaign({ document, comparison, isFull: flags.full }, page));
  const report = {
    seeds: campaign.seeds,
    isComplete: document.isComplete,
    stoppedBy: document.stoppedBy,
    rows,
    timings: { ...timings, rows: timings.busyMs.map((busyMs) => ({ busyMs })) },
  };
  const missing = missingText(document);
  const problems = { ...comparison, keptPlans: document.keptPlans, missing };
  printLines(stdout, ["", campaignSummary(report, problems, page)]);
  if (remarks.length > 0) printLines(context.process.stderr, remarks);
  if (missing !== null) {
    printLines(context.process.stderr, [
      `${missing}: its job did not finish; this report has the other shards`,
    ]);
  }
  const outputs = flags.output ?? [];
  // Pages are beside the reports of the shards, or beside the page that this command writes.
  const pageFolders = [
    ...outputs.filter(({ format }) => format === "html"),
    ...files.map((file) => ({ file })),
  ]
    .filter(({ file }) => file !== "-")
    .map(({ file }) => dirname(file));
  const isWritten = await writeOutputs(context, outputs, { document, comparison, pageFolders });
  if (isFailure(document, comparison)) return EXIT.violation;
  const isLacking = missing !== null || document.stoppedBy === "signal";
  return isWritten && !isLacking ? EXIT.ok : EXIT.usage;
}

export default toAction(merge);
