import type { DescribeEvent } from "../../../engine/contract/system.ts";
import type { FailureOdds } from "../../explain/no-return.ts";
import type { FailureExplanation, FailureSteps } from "../../explain/explain.ts";
import type { CallReporter } from "../calls/call-reporter.ts";
import { renderViolation } from "./certificate.ts";
import { shownViolation } from "./without-keys.ts";
import type { Page } from "../text/page.ts";
import { renderReplicaTable, explainedReplicas } from "./replica-table.ts";
import { cuttable, SCREEN, screenLines, section } from "../text/screen.ts";
import { partText } from "./part-text.ts";
import { describeDecision } from "./render-jump.ts";
import { describeStory } from "./render-story.ts";
import { instant } from "../../../engine/text/time-text.ts";
import { count, counted, percent } from "../text/units.ts";
import { visible } from "../text/visible.ts";
import { paragraph, wrap } from "../text/wrap.ts";
import { textDiagram, type TextDiagram } from "./text-diagram.ts";

const PARTS_SHOWN_MAX = 20;
const BAR_WIDTH = 40;
/** The two halves of an explanation are printed separately, so each has its own part of the screen. */
const STEP_LINES_MAX = 30;
const CLOSING_LINES = 4;

/** The legend of the steps. Each sentence is printed if the steps match its pattern. */
const NOTATION = [
  [/<-|->/, "o is a step, and an arrow a message."],
  [/c\d+:\d/, "c1:2 is a written value."],
  [/audit\d*-\S+#\d/, "audit-n1#2 is a final read on n1."],
] as const;

/**
 * Renders the first half of an explanation: the violation, and the steps that led to it. @param describe
 * formats the tested system's own events
 */
export function renderSteps(
  steps: FailureSteps,
  whyExpected: string | null,
  describe: DescribeEvent,
  page: Page,
  reporter?: CallReporter,
): string[] {
  const { violation, callStory } = steps;
  const isFull = page.isBrief !== true;
  const title = `What led to it, times in ms${isFull ? ", with the event that shows it (replay --log all)" : " (c1#2 is operation 2 of client c1)"}:`;
  const story =
    callStory === undefined || reporter === undefined
      ? [page.style.strong(title), ...storyLines(steps, describe, page)]
      : reporter.renderCallStory(callStory, page);
  const shown = shownViolation(violation, steps.plan, !isFull && callStory !== undefined);
  const sections = [
    cuttable(renderViolation(shown, whyExpected, page), 3, 3),
    // A violation that lists its own steps needs no second list on one screen.
    cuttable(isFull || violation.steps === undefined ? ["", ...story] : [], 2, 12),
  ];
  return screenLines(sections, STEP_LINES_MAX, page);
}

/**
 * Renders the second half of an explanation, which depends on reruns.
 * @param printed the steps that `renderSteps` has shown, in `printedCount` lines
 */
export function renderReruns(
  explanation: FailureExplanation,
  printed: FailureSteps,
  describe: DescribeEvent,
  page: Page,
  printedCount = 0,
): string[] {
  const { style, isBrief = false } = page;
  // A search of requests has no random choices, and its plan has only the requests that it needs.
  if (isBrief && explanation.plan.trials !== undefined) return [];
  const method = isBrief
    ? " (from reruns with other random delays and losses):"
    : ": the failure rate if all later random choices are redrawn";
  const hasMoment = !isBrief || explanation.noReturn.jump !== null;
  const question = hasMoment ? "When it was decided that the run fails" : "Whether timing matters";
  const decided = style.strong(question + method);
  const needs = style.strong("What the run needs in order to fail:");
  const sections = [
    cuttable(furtherStepLines(explanation, printed, describe, page), 0, 3),
    section(isBrief ? [] : renderReplicaTable(explainedReplicas(explanation), page)),
    cuttable(["", decided, ...noReturnLines(explanation, describe, page)], 3, 2),
    cuttable([...(isBrief ? [] : [""]), needs, ...partLines(explanation, page)], 1, 2),
  ];
  return screenLines(sections, SCREEN.lineCount - CLOSING_LINES - printedCount, page);
}

export function explainProgressText(runsDone: number): string {
  return `explaining: rerunning with small changes, to see what the failure depends on (${count(runsDone)} done)`;
}

function storyLines(
  { story, plan, incarnations }: FailureSteps,
  describe: DescribeEvent,
  page: Page,
): string[] {
  const { style, width } = page;
  const { steps, decisive, leftOut } = describeStory(story, plan, describe, incarnations);
  const labelled = decisive.map((step) =>
    step.label === null ? step : { ...step, text: `[${step.label}] ${step.text}` },
  );
  const opening = stepLines(labelled, page, textDiagram(decisive, width / 3));
  const folded = steps.length - decisive.length;
  if (page.isBrief === true) {
    const notation = NOTATION.filter(([pattern]) => opening.some((line) => pattern.test(line)));
    opening.unshift(...wrap(notation.map(([, text]) => text).join(" "), width).map(style.faint));
  }
  if (folded === 0) return opening;
  if (page.isBrief === true) return [...opening, style.faint(`--full shows ${counted(folded, "more step")}`)];
  return [
    ...opening,
    "",
    style.strong("In detail:"),
    ...stepLines(
      steps.map(({ step, text }) => ({ ...step, text })),
      page,
    ),
    ...(leftOut === 0 ? [] : [style.faint(`${counted(leftOut, "less important step")} left out`)]),
  ];
}

/**
 * The steps that were not printed at first, because only the reruns have shown which operations and faults
 * the failure needs.
 */
function furtherStepLines(
  explanation: FailureExplanation,
  printed: FailureSteps,
  describe: DescribeEvent,
  page: Page,
): string[] {
  if (explanation.callStory !== undefined) return [];
  const shownOf = ({ story, plan, incarnations }: FailureSteps) => {
    const { steps, decisive } = describeStory(story, plan, describe, incarnations);
    return page.isBrief === true ? decisive : steps.map(({ step, text }) => ({ ...step, text }));
  };
  const known = new Set(shownOf(printed).map(({ event }) => event));
  const further = shownOf(explanation).filter(({ event }) => !known.has(event));
  if (further.length === 0) return [];
  return ["", page.style.strong("Further steps that the reruns have revealed:"), ...stepLines(further, page)];
}

function stepLines(
  steps: readonly { readonly event: number; readonly timeUs: number; readonly text: string }[],
  { style, width, isBrief = false }: Page,
  { head = "", rows = [], idle = "" }: Partial<TextDiagram> = {},
): string[] {
  const numberWidth = String(steps.length).length + 2;
  const timeWidth = Math.max(0, ...steps.map(({ timeUs }) => instant(timeUs).length));
  const eventWidth = Math.max(0, ...steps.map(({ event }) => String(event).length)) + 1;
  const indent = " ".repeat(numberWidth + timeWidth + 2 + (isBrief ? 0 : eventWidth + 2));
  const lines = steps.flatMap(({ event, timeUs, text }, index) => {
    const number = `${index + 1}. `.padStart(numberWidth);
    const place = `${instant(timeUs).padStart(timeWidth)}  ${isBrief ? "" : `${`#${event}`.padStart(eventWidth)}  `}`;
    const shown = isBrief ? text.replaceAll(/ \(version [^()]*\)/g, "") : text;
    const [first = "", ...others] = wrap(visible(shown), Math.max(30, width - indent.length - idle.length));
    return [
      number + style.faint(place) + (rows[index] ?? "") + first,
      ...others.map((line) => indent + idle + line),
    ];
  });
  return head === "" ? lines : [indent + head.trimEnd(), ...lines];
}

function noReturnLines(explanation: FailureExplanation, describe: DescribeEvent, page: Page): string[] {
  const { odds, jump } = explanation.noReturn;
  const { style, width, isBrief = false } = page;
  const text = describeDecision(explanation, describe, isBrief);
  const decision = isBrief ? paragraph(text, page) : wrap(visible(text), width);
  return [
    ...(isBrief ? [] : odds.map((each) => oddsLine(each, odds))),
    ...(jump === null ? decision : decision.map(style.notable)),
  ];
}

function oddsLine({ fromUs, failures, runs }: FailureOdds, all: readonly FailureOdds[]): string {
  const from = (us: number): string => (us === Number.POSITIVE_INFINITY ? "as it is" : instant(us));
  const fromWidth = Math.max(...all.map((each) => from(each.fromUs).length));
  const bar = "#".repeat(Math.round((failures / runs) * BAR_WIDTH)).padEnd(BAR_WIDTH, ".");
  return `  ${from(fromUs).padStart(fromWidth)}  ${bar}  ${percent(Math.round((failures / runs) * 100) / 100)} of ${count(runs)}`;
}

function partLines({ parts, plan }: FailureExplanation, { style, isBrief }: Page): string[] {
  const necessary = parts.filter(({ isNecessary }) => isNecessary);
  const others = parts.length - necessary.length;
  const texts = necessary.map((part) => partText(part, plan, isBrief));
  const shown = texts.slice(0, PARTS_SHOWN_MAX).map((text) => `  ${visible(text)}`);
  const hidden = necessary.length - shown.length;
  const needless = `No ${necessary.length === 0 ? "single" : "other"} operation, fault or setting is needed: it fails without any one of them`;
  return [
    ...shown,
    ...(hidden === 0 ? [] : [style.faint(`  … and ${count(hidden)} more`)]),
    ...(others === 0 ? [] : [style.faint(`  ${needless} (${count(others)} tried).`)]),
  ];
}
