import { instant, time } from "../../../engine/text/time-text.ts";
import type { ChoiceEffect } from "../../explain/choice-effect.ts";

/**
 * A description of each kind of random choice, matched by its site name. The sites are defined in
 * `sim/engine/world`.
 */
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
  [/^name\/(.+)\/delay$/, "how long a DNS lookup by $1 takes"],
  [/^name\/(.+)\/failure$/, "whether $1 finds a name"],
  [/^port\/(.+)$/, "from which port $1 connects"],
  [/^random\/(.+)$/, "a random number that $1 draws for itself"],
  [/^kill\/(.+)$/, "which process of $1 fails"],
  [/^detour\/([^/]+)\/(.+)$/, "whether $1 takes the detour $2"],
  [/^disk\/(.+)\/latency$/, "how long the disk of $1 takes"],
  [/^disk\/(.+)\/failure$/, "whether the disk of $1 fails"],
  [/^disk\/(.+)\/(?:loss|tree|replaced|power)$/, "what a crash leaves on the disk of $1"],
  [/^disk\/(.+)\/parts$/, "how much of a replacement file the disk of $1 writes immediately"],
  [/^disk\/(.+)\/rot$/, "which bit on the disk of $1 flips"],
];

export function whatIsChosen({ site }: Pick<ChoiceEffect, "site">): string {
  const found = CHOICES.find(([place]) => place.test(site));
  return found === undefined ? site : site.replace(...found);
}

/** Describes a choice's effect, as in "the 3rd message from n1 to n4 (#12) takes 19.000 ms". */
export function choiceText(effect: ChoiceEffect): string {
  const { site, timeUs, quantile, message, syncUs } = effect;
  if (message === undefined) {
    const result =
      syncUs === undefined ? `${Math.round(quantile * 1000) / 1000} on a scale from 0 to 1` : time(syncUs);
    return `at ${instant(timeUs)} ms, ${whatIsChosen(effect)}: ${result}`;
  }
  const { number, from, to, event, delaysUs, isDamaged } = message;
  const subject = `the ${ordinal(number)} message from ${from} to ${to} (#${event})`;
  const delays = delaysUs.map((us) => time(us)).join(" and ");
  if (isDamaged && site.includes("/corrupt")) return `${subject} is damaged`;
  if (delaysUs.length === 0)
    return `${subject} ${site.endsWith("/loss") ? "is lost" : "does not arrive before the run ends"}`;
  if (delaysUs.length > 1) return `${subject} arrives twice, after ${delays}`;
  return `${subject} takes ${delays}${site.endsWith("/reorder") ? ", given the choice whether it may overtake others" : ""}`;
}

function ordinal(number: number): string {
  const isTeen = Math.floor(number / 10) % 10 === 1;
  return `${number}${(isTeen ? undefined : ["th", "st", "nd", "rd"][number % 10]) ?? "th"}`;
}
