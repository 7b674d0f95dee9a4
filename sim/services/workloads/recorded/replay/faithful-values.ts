/**
 * Made-up values simplify a recording, and a service may accept them but do something else: an unknown coupon is ignored, or a
 * rounded amount needs no approval. So the script is first replayed with its recorded values, and a made-up value is used only
 * where the writes then respond and store as they did.
 */
import type { SeenChange } from "../../../effects/has-effect.ts";
import { fieldsOf, isObject } from "../../openapi/json.ts";
import { isGenerated, isRead } from "../http-request.ts";
import { sourcesOf, type RecordedStep, VISITOR } from "../script/script.ts";
import { PASSWORD } from "../script/stand-ins.ts";
import type { Played } from "./player.ts";
import { type Slot, templateOf } from "./template.ts";

/** What each write that went as recorded was seen to do, by the name of its step. */
export type Behaviours = ReadonlyMap<
  string,
  { readonly response: readonly string[]; readonly effects: readonly string[] }
>;

/** Replays the steps once, on a newly started system. */
type Observe = (steps: readonly RecordedStep[]) => Promise<Behaviours>;

/** Each replay boots the service. */
const REPLAYS_MAX = 8;
const DEPTH_MAX = 2;

/** @param changes of each request of one replay */
export function behavioursOf(changes: ReadonlyMap<Played, readonly SeenChange[]>): Behaviours {
  const accepted = [...changes.keys()].filter(({ refusal }) => refusal === undefined);
  const ofReads = accepted.filter(({ template }) => template.isRead).map((each) => changes.get(each) ?? []);
  const isRoutine = ({ place }: SeenChange): boolean =>
    ofReads.filter((all) => all.some((each) => each.place === place)).length > ofReads.length / 2;
  // The path of a file may be made of the request's values.
  const placesOf = (played: Played): string[] =>
    (changes.get(played) ?? [])
      .filter((each) => !isRoutine(each))
      .map(({ place, isInDatabase }) => (isInDatabase ? place : place.replace(/\/.*/s, "")));
  const recorded = JSON.stringify([
    ...new Set([...changes.keys()].map(({ template }) => template.step.recorded)),
  ]).toLowerCase();
  const isOfService = (word: string): boolean =>
    /^[a-z_]{1,30}$/i.test(word) && !isGenerated(word) && !recorded.includes(word.toLowerCase());
  /** The fields that have a value. Only flags and words such as `pending` can be expected to stay equal. */
  const outline = (body: unknown, path: readonly string[]): string[] =>
    Object.entries(fieldsOf(body)).flatMap(([name, value]) => {
      if (value === null || !isOfService(name)) return [];
      if (isObject(value) && path.length < DEPTH_MAX) return outline(value, [...path, name]);
      const isFixed =
        typeof value === "boolean" || (typeof value === "string" && value.length > 2 && isOfService(value));
      const field = [...path, name].join(".");
      return isFixed ? [field, `${field}=${String(value)}`] : field;
    });
  return new Map(
    accepted
      .filter(({ template }) => !template.isRead)
      .toReversed()
      .map((played) => [
        played.template.step.name,
        {
          response: [String(played.reply.status), ...outline(played.parts.body, [])],
          effects: placesOf(played),
        },
      ]),
  );
}

/** Accounts, passwords and the ids that a client chooses have to be new in each run. */
function simplifiedSlots(step: RecordedStep): Slot[] {
  if (step.isSignIn || step.account === VISITOR) return [];
  return templateOf(step).slots.filter(
    ({ content, recorded, place }) =>
      recorded !== undefined &&
      !PASSWORD.test(place.name) &&
      (content.kind === "sample"
        ? content.value !== String(recorded)
        : content.kind === "made-up" && content.form !== "uuid"),
  );
}

function pinned(step: RecordedStep, isChosen: (slot: Slot) => boolean = () => true): RecordedStep {
  const keys = simplifiedSlots(step)
    .filter(isChosen)
    .map(({ key }) => key);
  return keys.length === 0 ? step : { ...step, pinned: [...(step.pinned ?? []), ...keys] };
}

/** Replays with all recorded values, unless there is nothing to learn from that. */
export async function observeFaithfully(
  steps: readonly RecordedStep[],
  observe: Observe,
): Promise<Behaviours> {
  const faithful = steps.map((step) => pinned(step));
  const isUseful = faithful.some(
    (step) => step.onlyIfStored === true || (step.pinned !== undefined && !isRead(step)),
  );
  return isUseful ? observe(faithful) : new Map();
}

/** The recorded rejections that were not rejected again, or that stored nothing. */
export function idleRejections(steps: readonly RecordedStep[], faithful: Behaviours): RecordedStep[] {
  const linked = new Set(steps.flatMap(sourcesOf));
  return steps.filter(({ name, status, onlyIfStored }) => {
    const { response = [], effects = [] } = faithful.get(name) ?? {};
    return (
      onlyIfStored === true &&
      !linked.has(name) &&
      (effects.length === 0 || !response.includes(String(status)))
    );
  });
}

/** The ways to give recorded values to the step at an index or before it. Those that leave more to vary come first. */
function* candidatesFor(steps: readonly RecordedStep[], at: number): Generator<RecordedStep[]> {
  const isConstant = ({ content }: Slot): boolean => content.kind === "sample";
  const isCode = ({ content }: Slot): boolean =>
    content.kind !== "made-up" || !/^(?:text|email)/.test(content.form);
  const seen = new Set([JSON.stringify(steps.map((step) => step.pinned))]);
  for (const isChosen of [isConstant, isCode, undefined])
    for (const from of [at, 0]) {
      const next = steps.map((step, index) => (index >= from && index <= at ? pinned(step, isChosen) : step));
      const key = JSON.stringify(next.map((step) => step.pinned));
      if (!seen.has(key)) yield next;
      seen.add(key);
    }
}

/**
 * Gives recorded values to the steps until each write does what it did in the faithful replay.
 *
 * @param simplified of a replay of `given`
 * @returns `given` itself if nothing had to change, and the writes that still differ
 */
export async function withNeededValues(
  given: readonly RecordedStep[],
  { faithful, simplified }: { readonly faithful: Behaviours; readonly simplified: Behaviours },
  observe: Observe,
): Promise<{ steps: readonly RecordedStep[]; differing: RecordedStep[] }> {
  const differingIn = (seen: Behaviours): RecordedStep[] =>
    given.filter(({ name }) =>
      (["response", "effects"] as const).some((part) =>
        faithful.get(name)?.[part].some((fact) => seen.get(name)?.[part].includes(fact) !== true),
      ),
    );
  let [steps, differing, replays] = [given, differingIn(simplified), 0];
  for (const [at, step] of given.entries())
    for (const next of differing.includes(step) ? candidatesFor(steps, at) : []) {
      if (replays++ === REPLAYS_MAX) return { steps, differing };
      const left = differingIn(await observe(next));
      if (left.some((each) => each === step || (given.indexOf(each) < at && !differing.includes(each))))
        continue;
      [steps, differing] = [next, left];
      break;
    }
  return { steps, differing };
}
