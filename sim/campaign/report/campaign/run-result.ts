/**
 * The output of `run --json`, short enough for a coding agent to read. Its schema is
 * docs/schemas/run.schema.json.
 */
import { z } from "zod";
import { testedLines } from "./tested-lines.ts";
import { findingStorySchema } from "../../search/diagnosis.ts";
import type { ListedWarning } from "../../search/document/document.ts";
import { evidenceSchema } from "../../search/document/document-schema.ts";
import { evidenceBySubject, FINDING_KINDS, untestedReasons } from "../../search/findings.ts";
import type { TerminalOptions } from "./terminal.ts";
import { verifyCommand, ownCommand } from "../text/command-line.ts";
import { listedWarnings } from "./check-warnings.ts";
import { keptPlanCommand } from "./kept-plans.ts";
import { listedFindings } from "./outputs.ts";
import { campaignVerdict, leftLines, verdictSentence } from "./verdict.ts";
import { campaignWarnings } from "./warnings.ts";
import type { ReportDetails } from "./report-details.ts";

const text = z.string();
const WARNINGS_MAX = 20;

const problemSchema = z.strictObject({
  name: text.describe("The invariant, the warning, or the kind of error."),
  subject: text.describe("The machine file with its variant, or the policy."),
  summary: text,
  ...findingStorySchema.omit({ kind: true }).shape,
  replay: text.describe("The command that replays the whole run."),
});

export const runResultSchema = z
  .strictObject({
    kind: z.literal("cache-sim-run"),
    version: z.literal(1),
    verdict: z
      .enum(["ok", "failed", "not tested"])
      .describe("not tested: no bug was confirmed, but something that was requested has no result."),
    summary: text,
    tested: z.array(text).describe("What worked, the kinds of bugs looked for, and the simple cases run."),
    notTested: z.array(text).describe("What the verdict says nothing about."),
    evidence: z
      .array(evidenceSchema.extend({ subject: text }))
      .optional()
      .describe("For each policy: what its guarantees were checked on."),
    findings: z.array(
      z.strictObject({
        id: text,
        kind: z.enum(FINDING_KINDS),
        isKnown: z.boolean().describe("The finding is in the baseline, so it does not fail the campaign."),
        scenarios: z.array(text).describe("Every scenario in which it occurs."),
        routes: z.array(text).describe("Every route on which trials found it."),
        ...problemSchema.shape,
        verify: text
          .nullable()
          .describe("The command that checks a repair. Null if no plan shows the finding."),
      }),
    ),
    warnings: z
      .array(problemSchema)
      .describe(`The first ${WARNINGS_MAX} warnings. They do not fail the campaign.`),
    keptPlans: z
      .array(z.strictObject({ file: text, summary: text, replay: text }))
      .describe("The regressions and plans of the corpus that fail the campaign."),
  })
  .describe("The verdict and the findings of cache-sim run. --output json has the whole campaign.");

/**
 * Builds the output of `run --json`.
 * @param notes messages that say which of the service's requests and which regression plans were not tested
 */
export function runResult(
  { document, comparison, findingFiles }: TerminalOptions,
  notes: readonly string[],
  details?: ReportDetails,
): z.infer<typeof runResultSchema> {
  const { rows, keptPlans } = document;
  const verdict = campaignVerdict(document, comparison);
  const lines = testedLines(rows, details);
  const isGap = (line: string): boolean => line.startsWith("Not ");
  const untested = rows.flatMap(({ scenario, tally }) =>
    untestedReasons(tally)
      .slice(0, 1)
      .map(({ example }) => `${scenario} tested nothing: ${example}`),
  );
  const evidence = Array.from(evidenceBySubject(rows), ([subject, sum]) => ({ subject, ...sum }));
  return {
    kind: "cache-sim-run",
    version: 1,
    verdict: verdict.status === "passed" ? "ok" : verdict.status,
    summary: verdictSentence(verdict, document),
    tested: lines.filter((line) => !isGap(line)),
    notTested: [
      ...new Set([
        ...leftLines(verdict),
        ...lines.filter(isGap),
        ...notes,
        ...untested,
        ...campaignWarnings(rows),
      ]),
    ],
    ...(evidence.length > 0 && { evidence }),
    findings: listedFindings(document, comparison).map((finding) => {
      const { id, kind, isKnown, scenarios, routes = [] } = finding;
      const file = findingFiles?.get(id);
      return {
        id,
        kind,
        isKnown,
        scenarios: [...scenarios],
        routes: [...routes],
        ...problemOf(finding),
        verify: file === undefined ? null : verifyCommand(file, id),
      };
    }),
    warnings: listedWarnings(document).slice(0, WARNINGS_MAX).map(problemOf),
    keptPlans: keptPlans.map(({ file, summary, copy }) => ({
      file,
      summary,
      replay: keptPlanCommand({ file, copy }),
    })),
  };
}

function problemOf({
  name,
  policy,
  summary,
  replay,
  diagnosis,
}: ListedWarning): z.infer<typeof problemSchema> {
  const {
    source = null,
    steps = [],
    explanation = null,
    isCertain = false,
    notes = [],
    rule,
    plan,
  } = diagnosis ?? {};
  return {
    name,
    subject: policy,
    summary: diagnosis?.summary ?? summary,
    source,
    ...(rule !== undefined && { rule }),
    steps,
    explanation,
    isCertain,
    notes,
    replay: plan === undefined ? replay : ownCommand("replay", plan),
  };
}
