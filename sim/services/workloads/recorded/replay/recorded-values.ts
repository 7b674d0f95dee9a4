/**
 * Falls back to recorded values when the service rejects generated ones. Uses as few as possible, since they
 * cannot vary.
 */
import { plainName } from "../../openapi/json.ts";
import { KEY_NAME } from "../script/offers.ts";
import { type Content, mapSlots, type Slot, type Template } from "./template.ts";
import type { Sent } from "./user.ts";

const ROUNDS_MAX = 4;
/** The most fields to try one at a time. */
const SINGLES_MAX = 12;

export const recordedContent = ({ recorded, content }: Slot): Content[] =>
  recorded === undefined ? [] : [{ kind: "recorded", value: recorded, as: content.as }];

export const hasRecorded = ({ slots }: Template): boolean =>
  slots.some(({ content }) => content.kind === "recorded");

/** Finds the fields that may take their recorded values. Account details qualify only in sign-in requests. */
const replaceable = ({ slots, step }: Template): Slot[] =>
  slots.filter(
    ({ content, recorded }) =>
      recorded !== undefined &&
      (content.kind === "made-up" ||
        content.kind === "sample" ||
        (content.kind === "user" && step.isSignIn) ||
        (content.kind === "literal" && content.isGuess === true)),
  );

/**
 * Restores the chosen recorded values. Fields that were equal, such as a password and its confirmation, are
 * restored together.
 */
function withRecorded(template: Template, chosen: readonly Slot[]): Template {
  const all = new Set(
    replaceable(template).filter((slot) => chosen.some(({ recorded }) => recorded === slot.recorded)),
  );
  return mapSlots(template, (slot) =>
    all.has(slot) ? { ...slot, content: recordedContent(slot)[0] as Content, replaced: slot.content } : slot,
  );
}

/** Yields variants that restore the fields whose name or value the latest error response mentions. */
export function* withNamedValues(template: Template, last: () => Sent): Generator<Template> {
  let current = template;
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const { reply, input } = last();
    const answer = plainName(reply.error ?? JSON.stringify(reply.parts.body ?? ""));
    const isNamed = (text: unknown): boolean =>
      typeof text === "string" && plainName(text).length > 2 && answer.includes(plainName(text));
    const named = replaceable(current).filter(({ key, place }) => isNamed(place.name) || isNamed(input[key]));
    if (named.length === 0) return;
    // Restore a field called `name` last, because an error body may mention it only as the error object's own
    // `name` property.
    const others = named.filter(({ place }) => place.name !== "name");
    yield (current = withRecorded(current, others.length > 0 ? others : named));
  }
}

/**
 * Variants that restore recorded values after a vague error. Names and free text come last: they are private,
 * maybe unique.
 */
export function withOtherValues(template: Template): Template[] {
  const all = replaceable(template);
  const isFree = ({ content, place }: Slot): boolean =>
    content.kind === "user" ||
    KEY_NAME.test(place.name) ||
    (content.kind === "made-up" && /^(?:text|email|uuid)/.test(content.form));
  const [strict, free] = [all.filter((slot) => !isFree(slot)), all.filter(isFree)];
  const choices = [
    ...(strict.length > SINGLES_MAX ? [] : strict.map((slot) => [slot])),
    ...(strict.length > 1 ? [strict] : []),
    ...(free.length > ROUNDS_MAX ? [] : free.map((slot) => [...strict, slot])),
    ...(free.length > 1 ? [all] : []),
  ];
  return choices.map((chosen) => withRecorded(template, chosen));
}

/**
 * Returns variants that use recorded values in place of guessed ids. `script` is the template as the request
 * file has it.
 */
export function withUnlinkedValues(template: Template, script: Template): Template[] {
  const isOpen = ({ key, content, recorded }: Slot): boolean =>
    recorded !== undefined &&
    content.kind === "link" &&
    script.slots.some((slot) => slot.key === key && slot.content.kind === "find");
  if (!template.slots.some(isOpen)) return [];
  const unlinked = mapSlots(template, (slot) =>
    isOpen(slot) ? { ...slot, content: recordedContent(slot)[0] as Content } : slot,
  );
  return [unlinked, ...withOtherValues(unlinked).slice(-1)];
}

/**
 * Variants that regenerate recorded values, for a write that fails when repeated because a field must be
 * unique.
 */
export function withFewerRecorded(template: Template): Template[] {
  const taken = template.slots.filter(({ replaced }) => replaced?.kind === "made-up").slice(0, SINGLES_MAX);
  const restored = (chosen: readonly Slot[]): Template =>
    mapSlots(template, (slot) =>
      chosen.includes(slot) ? { ...slot, content: slot.replaced as Content } : slot,
    );
  if (template.slots.filter(({ replaced }) => replaced !== undefined).length < 2) return [];
  const singles = taken.map((slot) => [slot]);
  const allButOne = taken.length > 2 ? taken.map((slot) => taken.filter((each) => each !== slot)) : [];
  return [...(taken.length > 1 ? [taken] : []), ...allButOne, ...singles].map(restored);
}
