import type { Call } from "../../../engine/contract/call.ts";
import type { FailureExplanation } from "../../explain/explain.ts";
import type { DescribeEvent } from "../../../engine/contract/system.ts";
import type { FailureOdds, Jump } from "../../explain/no-return.ts";
import type { StoryStep } from "../../explain/causal-past.ts";
import type { ChoiceEffect } from "../../explain/choice-effect.ts";
import { choiceText, whatIsChosen } from "./choice-text.ts";
import { describeStep, type StoryOfFailure } from "./render-story.ts";
import { instant } from "../../../engine/text/time-text.ts";
import { percent } from "../text/units.ts";

/** List at most this many choices, because a longer list would not help the reader. */
const CHOICES_SHOWN_MAX = 3;

/** Describes, in a sentence or two, which moment or choice made the failure inevitable. */
export function describeDecision(
  explained: Pick<
    FailureExplanation,
    "noReturn" | "jumpEvent" | "jumpEffect" | "plan" | "callStory" | "incarnations" | "valueNames" | "skipped"
  > &
    Partial<Pick<FailureExplanation, "story">>,
  describe: DescribeEvent,
  isBrief = false,
): string {
  const { noReturn, jumpEvent, callStory } = explained;
  const { odds, jump } = noReturn;
  const rate = `${odds[0]?.failures} of ${odds[0]?.runs} reruns with other random timing fail too.`;
  if (explained.skipped?.isTimingSkipped === true)
    return `Skipped: the search for the deciding moment needs a larger --time-budget.${odds.length > 0 ? ` ${rate}` : ""}`;
  if (jump !== null) {
    const where =
      callStory === undefined
        ? atEvent(isBrief ? null : jumpEvent, { story: [], ...explained }, describe)
        : atCall(jump, callStory.calls);
    return jumpText(jump, where, isBrief, explained.jumpEffect);
  }
  if (odds.length <= 1)
    return "The run makes no random choices: its operations and faults alone cause the failure.";
  const shares = odds.map(shareOf);
  return Math.max(...shares) - Math.min(...shares) > 0.2
    ? "No single moment causes the failure: its probability changes gradually."
    : `Timing makes little difference: ${rate}`;
}

function atEvent(event: StoryStep | null, failure: StoryOfFailure, describe: DescribeEvent): string {
  if (event === null) return "";
  const step = describeStep(event, failure, describe);
  return `, #${event.event}${step === null ? "" : `: ${step}`}`;
}

/**
 * Returns a phrase that names the call whose request or response was affected by the random choice
 * `decisive`, matched by network link and time. Empty if there is none.
 */
function atCall({ atUs, decisive }: Jump, calls: readonly Call[]): string {
  const isOn = (from: string, to: string): boolean =>
    decisive?.site.startsWith(`net/${from}>${to}/`) === true;
  for (const { from, to, kind, sentAt, answeredAt } of calls) {
    if (sentAt.timeUs === atUs && isOn(from, to)) return `, the request "${kind}"`;
    if (answeredAt?.timeUs === atUs && isOn(to, from)) return `, the answer to "${kind}"`;
  }
  return "";
}

function jumpText(
  { atUs, before, after, choices, decisive }: Jump,
  where: string,
  isBrief: boolean,
  effect?: ChoiceEffect,
): string {
  const odds = `The share of reruns that fail goes from ${percent(shareOf(before))} to ${percent(shareOf(after))} at ${instant(atUs)} ms`;
  if (decisive === null) {
    const shown = choices.slice(0, CHOICES_SHOWN_MAX).map(({ identity }) => identity);
    const more = choices.length - shown.length;
    const names = `${shown.join("; ")}${more > 0 ? `; and ${more} more` : ""}`;
    return `${odds}, with several of the choices of that moment together${isBrief ? "" : `: ${names}`}.`;
  }
  const { identity, quantile } = decisive;
  const what = whatIsChosen(decisive);
  const result = effect?.message === undefined ? "" : `Here ${choiceText(effect)}. `;
  const advice = `To try another result, set "${identity}" under "choices" in the plan to a number from 0 to 1; it was ${Math.round(quantile * 1000) / 1000}.`;
  return `${odds}, with one random choice: ${what}${where}. ${result}${isBrief ? "" : advice}`.trimEnd();
}

function shareOf({ failures, runs }: FailureOdds): number {
  return Math.round((failures / Math.max(1, runs)) * 100) / 100;
}
