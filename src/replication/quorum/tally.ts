/**
 * Counts the answers of replicas. During a change of members a key has two groups of replicas, and each must have enough.
 */
import type { Owners } from "../../base/configuration.ts";
import type { ReplyMessage } from "../../base/messages.ts";

export interface Answers {
  /** The answer of each replica that was asked. */
  readonly replies: readonly (ReplyMessage | null)[];
  /** Indices in `replies`. */
  readonly groups: Owners["groups"];
  /** How many of each group must answer. */
  readonly needed: number;
}

type Condition = (reply: ReplyMessage) => boolean;

/** `refused`: so many refused that some group can never have enough. Null while that is open. */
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

/** Whether enough answers of every group count. */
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

/** Whether enough replicas of every group have answered or may still do so. */
export function canHaveQuorum(
  { groups, replies, needed }: Answers,
  mayAnswer: (place: number) => boolean,
): boolean {
  return groups.every((places) => {
    const missing = places.filter((place) => replies[place] === null && !mayAnswer(place));
    return places.length - missing.length >= needed;
  });
}

/** Whether so many answers are useless that some group can no longer have enough others. */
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

/** The smallest number among the answers of each group, and of these the largest. */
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
