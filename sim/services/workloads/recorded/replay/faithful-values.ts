/**
 * A service may accept generated values but behave differently: it ignores an unknown coupon, or needs no
 * approval for a rounded amount. The script is therefore first replayed with its recorded values (the
 * faithful replay). A generated value is used only if the writes still respond and store the same way.
 */
import type { SeenChange } from "../../../effects/has-effect.ts";
import { fieldsOf, isObject } from "../../openapi/json.ts";
import { isGenerated, isRead } from "../http-request.ts";
import { sourcesOf, type RecordedStep, VISITOR } from "../script/script.ts";
import { PASSWORD } from "../script/stand-ins.ts";
import type { Played } from "./player.ts";
import { type Slot, templateOf } from "./template.ts";

/** The observed response shape and storage effects of each write that behaved as recorded, by step name. */
export type Behaviours = ReadonlyMap<
  string,
  { readonly response: readonly string[]; readonly effects: readonly string[] }
>;

/** Replays the steps once, on a newly started system. */
type Observe = (steps: readonly RecordedStep[]) => Promise<Behaviours>;

/** The most replays to try. It is low because each replay starts the service. */
const REPLAYS_MAX = 8;
const DEPTH_MAX = 2;

export function behavioursOf(changes: ReadonlyMap<Played, readonly SeenChange[]>): Behaviours {
  const accepted = [...changes.keys()].filter(({ refusal }) => refusal === undefined);
  const ofReads = accepted.filter(({ template }) => template.isRead).map((each) => changes.get(each) ?? []);
  const isRoutine = ({ place }: SeenChange): boolean =>
    ofReads.filter((all) => all.some((each) => each.place === place)).length > ofReads.length / 2;
  // Lists where a request changed data. File paths are cut off, since they may be built from the request's
  // values.
  const placesOf = (played: Played): string[] =>
    (changes.get(played) ?? [])
      .filter((each) => !isRoutine(each))
      .map(({ place, isInDatabase }) => (isInDatabase ? place : place.replace(/\/.*/s, "")));
  const recorded = JSON.stringify([
    ...new Set([...changes.keys()].map(({ template }) => template.step.recorded)),
  ]).toLowerCase();
  const isOfService = (word: string): boolean =>
    /^[a-z_]{1,30}$/i.test(word) && !isGenerated(word) && !recorded.includes(word.toLowerCase());
  /**
   * Lists the body's non-null fields, with values only for booleans and words like `pending`, which should
   * not vary.
   */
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

/**
 * Finds the fields that got a generated value, except account details, passwords and UUIDs, which must be new
 * in each run.
 */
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

/** Replays with all recorded values, unless no write or recorded rejection could behave differently. */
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

/**
 * Returns the requests that were rejected in the recording, and that the replay either did not reject or saw
 * store nothing.
 */
export function rejectionsWithoutEffect(
  steps: readonly RecordedStep[],
  faithful: Behaviours,
): RecordedStep[] {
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

/**
 * Yields ways to restore recorded values in the request at index `at` and earlier ones, those that restore
 * fewest first.
 */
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

/** The writes that lack a part of the response or of the effects that they have with the recorded values. */
export const differingFrom = (
  faithful: Behaviours,
  seen: Behaviours,
  steps: readonly RecordedStep[],
): RecordedStep[] =>
  steps.filter(({ name }) =>
    (["response", "effects"] as const).some((part) =>
      faithful.get(name)?.[part].some((fact) => seen.get(name)?.[part].includes(fact) !== true),
    ),
  );

/**
 * Puts recorded values back into the requests until each write behaves as it does when all recorded values
 * are used.
 * @param simplified the behavior observed when replaying `given`
 * @returns the steps (`given` itself if nothing changed), and the writes that still differ
 */
export async function withNeededValues(
  given: readonly RecordedStep[],
  { faithful, simplified }: { readonly faithful: Behaviours; readonly simplified: Behaviours },
  observe: Observe,
): Promise<{ steps: readonly RecordedStep[]; differing: RecordedStep[] }> {
  const differingIn = (seen: Behaviours): RecordedStep[] => differingFrom(faithful, seen, given);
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
