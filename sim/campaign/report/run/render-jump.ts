import type { Call } from "../../../engine/contract/call.ts";
import type { FailureExplanation } from "../../explain/explain.ts";
import type { Plan } from "../../../engine/contract/plan.ts";
import type { DescribeEvent } from "../../../engine/contract/system.ts";
import type { FailureOdds, Jump } from "../../explain/no-return.ts";
import type { StoryStep } from "../../explain/causal-past.ts";
import type { TakenChoice } from "../../explain/taken-choices.ts";
import { describeStep } from "./render-story.ts";
import { instant } from "../../../engine/text/time-text.ts";
import { percent } from "../text/units.ts";

/** Of more choices a reader learns no more. */
const CHOICES_SHOWN_MAX = 3;

/** What decided that the run fails, in a sentence or two. */
export function describeDecision(
  explained: Pick<FailureExplanation, "noReturn" | "jumpEvent" | "plan" | "callStory">,
  describe: DescribeEvent,
): string {
  const { noReturn, jumpEvent, plan, callStory } = explained;
  const { odds, jump } = noReturn;
  if (jump !== null)
    return jumpText(
      jump,
      callStory === undefined ? atEvent(jumpEvent, plan, describe) : atCall(jump, callStory.calls),
    );
  if (odds.length <= 1) return "The run takes no choices: its operations and faults alone decide it.";
  const shares = odds.map(shareOf);
  return Math.max(...shares) - Math.min(...shares) > 0.2
    ? "No single moment decides it: the odds change little by little."
    : "No single choice decides it: whatever is drawn, the odds stay about the same.";
}

function atEvent(event: StoryStep | null, plan: Plan, describe: DescribeEvent): string {
  if (event === null) return "";
  const step = describeStep(event, plan, describe);
  return `, #${event.event}${step === null ? "" : `: ${step}`}`;
}

/** The call of the story that was written to the link of the choice at its moment. */
function atCall({ atUs, decisive }: Jump, calls: readonly Call[]): string {
  const isOn = (from: string, to: string): boolean =>
    decisive?.site.startsWith(`net/${from}>${to}/`) === true;
  for (const { from, to, kind, sentAt, answeredAt } of calls) {
    if (sentAt.timeUs === atUs && isOn(from, to)) return `, the request "${kind}"`;
    if (answeredAt?.timeUs === atUs && isOn(to, from)) return `, the answer to "${kind}"`;
  }
  return "";
}

function jumpText({ atUs, before, after, choices, decisive }: Jump, where: string): string {
  const odds = `The odds go from ${percent(shareOf(before))} to ${percent(shareOf(after))} at ${instant(atUs)} ms`;
  if (decisive === null) {
    const shown = choices.slice(0, CHOICES_SHOWN_MAX).map(({ identity }) => identity);
    const more = choices.length - shown.length;
    const names = `${shown.join("; ")}${more > 0 ? `; and ${more} more` : ""}`;
    return `${odds}, with several of the choices of that moment together: ${names}.`;
  }
  const { identity, quantile } = decisive;
  const what = whatIsChosen(decisive);
  return (
    `${odds}, with one choice: ${what}${where}. ` +
    `Here "${identity}" was ${Math.round(quantile * 1000) / 1000}; a plan may set it by hand, under choices.`
  );
}

/** What a choice of the world is about, by the name of its place; see `sim/engine/world`. */
const CHOICES: readonly (readonly [place: RegExp, words: string])[] = [
  [/^net\/(.+)>(.+)\/loss$/, "whether a message from $1 to $2 is lost"],
  [/^net\/(.+)>(.+)\/delay$/, "how long a message from $1 to $2 takes"],
  [/^net\/(.+)>(.+)\/reorder$/, "whether a message from $1 to $2 may overtake others"],
  [/^net\/(.+)>(.+)\/duplicate$/, "whether a message from $1 to $2 comes twice"],
  [/^net\/(.+)>(.+)\/copy-delay$/, "how long a second copy from $1 to $2 takes"],
  [/^net\/(.+)>(.+)\/reset$/, "when $2 learns that $1 is down"],
  [/^net\/(.+)>(.+)\/corrupt$/, "whether a message from $1 to $2 is damaged"],
  [/^net\/(.+)>(.+)\/corrupt-.*$/, "how a message from $1 to $2 is damaged"],
  [/^net\/(.+)>(.+)\/jitter$/, "how much longer than others a message from $1 to $2 takes"],
  [/^net\/(.+)>(.+)\/cut$/, "in which pieces $2 reads what $1 has written"],
  [/^net\/(.+)>(.+)\/break$/, "whether the connection from $1 to $2 breaks"],
  [/^net\/near$/, "which machine is near"],
  [/^name\/(.+)\/delay$/, "how long $1 looks for a name"],
  [/^name\/(.+)\/failure$/, "whether $1 finds a name"],
  [/^port\/(.+)$/, "from which port $1 connects"],
  [/^random\/(.+)$/, "a random number that $1 draws for itself"],
  [/^kill\/(.+)$/, "which process of $1 fails"],
  [/^detour\/([^/]+)\/(.+)$/, "whether $1 takes the detour $2"],
  [/^disk\/(.+)\/latency$/, "how long the disk of $1 takes"],
  [/^disk\/(.+)\/failure$/, "whether the disk of $1 fails"],
  [/^disk\/(.+)\/(?:loss|tree|replaced|power)$/, "what a crash leaves on the disk of $1"],
  [/^disk\/(.+)\/parts$/, "how much of a new file the disk of $1 takes at once"],
  [/^disk\/(.+)\/rot$/, "which bit on the disk of $1 flips"],
];

function whatIsChosen({ site }: TakenChoice): string {
  const found = CHOICES.find(([place]) => place.test(site));
  return found === undefined ? site : site.replace(...found);
}

function shareOf({ failures, runs }: FailureOdds): number {
  return Math.round((failures / Math.max(1, runs)) * 100) / 100;
}
