/** The output of `verify`. Its JSON schema is published as docs/schemas/verify.schema.json. */
import { z } from "zod";
import { findingStorySchema } from "../../search/diagnosis.ts";
import { causeSentences } from "../campaign/cause-text.ts";
import type { Page } from "../text/page.ts";
import { counted } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { bulleted, INDENT, indented, paragraph } from "../text/wrap.ts";

const text = z.string();

/** The verdicts, from worst to best. */
const VERDICTS = ["still-fails", "not-tested", "repaired"] as const;

const findingSchema = z.strictObject({
  id: text.describe("The id of the finding, or the name of the plan's file."),
  plan: text.describe("The file of its plan."),
  verdict: z.enum(VERDICTS),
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

export function renderVerified(finding: VerifiedFinding, page: Page): string[] {
  const { id, verdict, tried, notes, reason, failure, regression } = finding;
  const [title, colour] = TITLES[verdict];
  const how =
    failure?.isSame === false
      ? ", but the failure differs from the original one"
      : failure && failure.plan !== finding.plan
        ? ", with another plan"
        : "";
  const hiddenCount = notes.length - NOTES_MAX;
  return [
    page.style[colour](visible(`${id}: ${title}${how}`)),
    ...(reason === null ? [] : paragraph(reason, page)),
    ...(failure === null
      ? []
      : [
          ...paragraph(failure.summary, page),
          ...indented(failure.steps.map(visible), INDENT.repeat(2)),
          ...[...causeSentences(failure), ...failure.notes].flatMap((each) => paragraph(each, page)),
          INDENT + page.style.command(failure.replay),
        ]),
    ...(tried.length === 0 ? [] : [`${INDENT}Tried:`, ...tried.flatMap((each) => bulleted(each, page))]),
    ...notes.slice(0, NOTES_MAX).flatMap((note) => paragraph(note, page).map(page.style.faint)),
    ...(hiddenCount > 0
      ? [page.style.faint(`${INDENT}… and ${counted(hiddenCount, "more note")}: see --json`)]
      : []),
    ...(regression === null ? [] : paragraph(`Kept as ${regression}, which cache-sim run replays.`, page)),
    "",
  ];
}

/** The closing line of `verify`, with the overall verdict. */
export function verifySummary({ verdict, findings }: VerifyResult, { style }: Page): string {
  const count = findings.filter((finding) => finding.verdict === "repaired").length;
  const text = `${count} of ${counted(findings.length, "finding")} repaired`;
  return verdict === "repaired"
    ? style.good(`OK: ${text}`)
    : style[TITLES[verdict][1]](`${TITLES[verdict][0]}: ${text}`);
}
