/**
 * Counts the responses of replicas. During a membership change a key has two replica groups, and each needs a
 * quorum.
 */
import type { Owners } from "../../base/configuration.ts";
import type { ReplyMessage } from "../../base/messages.ts";

export interface Answers {
  readonly replies: readonly (ReplyMessage | null)[];
  /** The replica groups, as indexes into `replies`. */
  readonly groups: Owners["groups"];
  readonly needed: number;
}

type Condition = (reply: ReplyMessage) => boolean;

/**
 * Returns `complete` if every group has a quorum, `refused` if some group can never have one, and null if
 * that is undecided.
 */
export function verdictOf(
  { groups, replies, needed }: Answers,
  refuses: Condition,
): "complete" | "refused" | null {
  let isComplete = true;
  for (const places of groups) {
    let confirmed = 0;
    let refused = 0;
    for (let index = 0; index < places.length; index++) {
      const reply = replies[places[index] as number];
      if (reply === null || reply === undefined) continue;
      if (refuses(reply)) refused++;
      else confirmed++;
    }
    if (refused > places.length - needed) return "refused";
    if (confirmed < needed) isComplete = false;
  }
  return isComplete ? "complete" : null;
}

export function hasQuorum(
  { groups, replies, needed }: Answers,
  counts: (reply: ReplyMessage, place: number) => boolean,
): boolean {
  return groups.every((places) => {
    let counted = 0;
    for (const place of places) {
      const reply = replies[place] ?? null;
      if (reply !== null && counts(reply, place)) counted++;
    }
    return counted >= needed;
  });
}

export function canHaveQuorum(
  { groups, replies, needed }: Answers,
  mayAnswer: (place: number) => boolean,
): boolean {
  return groups.every((places) => {
    const missing = places.filter((place) => replies[place] === null && !mayAnswer(place));
    return places.length - missing.length >= needed;
  });
}

/** Whether so many responses meet `isUseless` that the rest of some group cannot form a quorum. */
export function isBlocked({ groups, replies, needed }: Answers, isUseless: Condition): boolean {
  return groups.some((places) => {
    let useless = 0;
    for (const place of places) {
      const reply = replies[place];
      if (reply !== null && reply !== undefined && isUseless(reply)) useless++;
    }
    return useless > places.length - needed;
  });
}

/** Takes the minimum of `numberOf` over each group's responses, and returns the largest of those minimums. */
export function leastOf({ groups, replies }: Answers, numberOf: (reply: ReplyMessage) => number): number {
  let highest = 0;
  for (const places of groups) {
    let least = Number.POSITIVE_INFINITY;
    for (const place of places) {
      const reply = replies[place];
      if (reply !== null && reply !== undefined) least = Math.min(least, numberOf(reply));
    }
    if (least < Number.POSITIVE_INFINITY) highest = Math.max(highest, least);
  }
  return highest;
}
