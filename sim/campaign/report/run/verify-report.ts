/** The output of `verify`. Its JSON schema is published as docs/schemas/verify.schema.json. */
import { basename, dirname } from "node:path";
import { z } from "zod";
import { findingStorySchema } from "../../search/diagnosis.ts";
import { searchTitle, storyLines, withoutIds } from "../calls/finding-text.ts";
import { ownCommand } from "../text/command-line.ts";
import { nextLines } from "../text/screen.ts";
import type { Page } from "../text/page.ts";
import { counted } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { bulleted, INDENT, paragraph, wrap } from "../text/wrap.ts";

const text = z.string();

/** The verdicts, from worst to best. */
const VERDICTS = ["still-fails", "not-tested", "repaired"] as const;

const findingSchema = z.strictObject({
  id: text.describe("The id of the finding, or the name of the plan's file."),
  plan: text.describe("The file of its plan."),
  original: text.optional().describe("The summary of the failure when it was found."),
  verdict: z.enum(VERDICTS),
  isForOneInstance: z
    .boolean()
    .optional()
    .describe(
      "True if a repair was tested on one instance, which kept the requests apart in its own memory.",
    ),
  tried: z.array(text).describe("The runs that verify made. The verdict covers only these."),
  notes: z.array(text).describe("Warnings, and what was left out."),
  reason: text.nullable().describe("Why it was not tested."),
  failure: z
    .strictObject({
      invariant: text,
      summary: text,
      isSame: z
        .boolean()
        .describe("False if this failure differs from the original finding: the fix may have introduced it."),
      foundIn: text
        .optional()
        .describe(
          "The run that failed, if the saved plan and its scenario pass and only the wider search failed. The failure is of the same kind, but may have another cause.",
        ),
      ...findingStorySchema.omit({ kind: true }).shape,
      plan: text.describe("The plan that reproduces the failure: the saved one, or a new one."),
      replay: text.describe("The command that replays it."),
    })
    .nullable(),
  regression: text.nullable().describe("The file that --save has written."),
});

export const verifyResultSchema = z
  .strictObject({
    kind: z.literal("cache-sim-verify"),
    version: z.literal(1),
    verdict: z.enum(VERDICTS).describe("The worst verdict among the findings. The exit code is 1, 3 or 0."),
    findings: z.array(findingSchema),
  })
  .describe("Whether a change has repaired findings.");

export type VerifiedFinding = z.infer<typeof findingSchema>;
export type VerifyResult = z.infer<typeof verifyResultSchema>;

export function verifyResult(findings: VerifiedFinding[]): VerifyResult {
  const verdict = VERDICTS.find((each) => findings.some((finding) => finding.verdict === each));
  return { kind: "cache-sim-verify", version: 1, verdict: verdict ?? "not-tested", findings };
}

const TITLES = {
  "still-fails": ["STILL FAILS", "bad"],
  "not-tested": ["NOT TESTED", "notable"],
  repaired: ["repaired", "good"],
} as const;

const NOTES_MAX = 6;

/** Rewords two terms in the list of runs, whose text is also part of the JSON output. */
const plainly = (tried: string): string =>
  tried.replace("in campaigns", "in earlier searches").replace("another schedule", "other random timing");

const FOR_ONE = "for one instance only";
const ONE_INSTANCE =
  "One instance ran, and it kept the requests apart in its own memory, as a mutex does. A second instance would not share that memory. If production runs several, add count: 2 to program() in your .sim.ts file, and then: npx cache-sim run races";

function qualifierOf({ failure, plan, isForOneInstance }: VerifiedFinding): string {
  if (failure === null) return isForOneInstance === true ? `, ${FOR_ONE}` : "";
  if (failure.foundIn !== undefined) return `, in ${failure.foundIn}`;
  if (!failure.isSame) return ", but the failure differs from the original one";
  return failure.plan === plan ? "" : ", in a variation of the original run";
}

const SAME_KIND =
  "The saved plan and its variations pass. This is the same kind of failure, so either the fix is incomplete or another bug has the same effect.";

/** @param earlier the findings that are printed above this one */
export function renderVerified(
  finding: VerifiedFinding,
  page: Page,
  earlier: readonly VerifiedFinding[] = [],
): string[] {
  const { id, original, verdict, isForOneInstance, tried, notes, reason, failure, regression } = finding;
  const [title, colour] = TITLES[verdict];
  const { isBrief = false } = page;
  const hiddenCount = notes.length - NOTES_MAX;
  const notesBefore = earlier.flatMap((each) => each.failure?.notes ?? []);
  const isFirst = earlier.every((each) => each.failure === null);
  const bug = isBrief && failure !== null ? searchTitle(failure.invariant, failure) : null;
  const name = bug ?? (isBrief ? `Finding ${id}` : id);
  return [
    ...wrap(visible(`${name}: ${title}${qualifierOf(finding)}`), page.width).map(page.style[colour]),
    ...(failure === null && original !== undefined ? paragraph(`Was: ${withoutIds(original)}`, page) : []),
    ...(isForOneInstance === true ? paragraph(ONE_INSTANCE, page).map(page.style.notable) : []),
    ...(reason === null ? [] : paragraph(reason, page)),
    ...(failure === null
      ? []
      : [
          ...paragraph(isBrief ? withoutIds(failure.summary) : failure.summary, page),
          ...storyLines(failure.invariant, failure, page, isFirst ? "first" : "further", notesBefore),
          ...(failure.foundIn === undefined ? [] : paragraph(SAME_KIND, page)),
          // The closing lines have the command of the first failure.
          ...(isBrief && isFirst ? [] : [INDENT + page.style.command(failure.replay)]),
        ]),
    ...(tried.length === 0 || (isBrief && failure !== null && failure.foundIn === undefined)
      ? []
      : [
          `${INDENT}Tried${isBrief ? " (a plan is the operations and faults of one run)" : ""}:`,
          ...tried.flatMap((each) => bulleted(plainly(each), page)),
        ]),
    ...notes.slice(0, NOTES_MAX).flatMap((note) => paragraph(note, page).map(page.style.faint)),
    ...(hiddenCount > 0
      ? [page.style.faint(`${INDENT}… and ${counted(hiddenCount, "more note")}: see --json`)]
      : []),
    ...(regression === null ? [] : paragraph(`Kept as ${regression}, which cache-sim run replays.`, page)),
    "",
  ];
}

/** The closing lines of `verify`: the overall verdict and, by default, the next command. */
export function verifySummary({ verdict, findings }: VerifyResult, page: Page): string {
  const countOf = (wanted: VerifiedFinding["verdict"]): number =>
    findings.filter((finding) => finding.verdict === wanted).length;
  const limitedCount = findings.filter((finding) => finding.isForOneInstance).length;
  const text = [
    `${countOf("repaired")} of ${counted(findings.length, "finding")} repaired`,
    limitedCount > 0 ? ` (${limitedCount} ${FOR_ONE})` : "",
    countOf("still-fails") > 0 ? `, ${countOf("still-fails")} still failing` : "",
    countOf("not-tested") > 0 ? `, ${countOf("not-tested")} not tested` : "",
  ].join("");
  const [title, colour] = TITLES[verdict];
  const line = page.style[colour](`${verdict === "repaired" ? "OK" : title}: ${text}`);
  return [line, ...(page.isBrief === true ? nextStepLines(findings, page) : [])].join("\n");
}

function nextStepLines(findings: readonly VerifiedFinding[], page: Page): string[] {
  const [failure] = findings.flatMap((finding) => finding.failure ?? []);
  if (failure !== undefined) return nextLines("To replay the first failure:", failure.replay, page);
  const { id, plan = "" } = findings.find((each) => each.verdict === "repaired" && !each.regression) ?? {};
  if (basename(dirname(plan)) !== "findings") return [];
  const command = ownCommand("verify", plan, "--save", `bug-${id?.split(".")[0]}`);
  return nextLines("To keep a repaired finding as a regression test:", command, page);
}
