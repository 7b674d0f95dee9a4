import { z } from "zod";
import type { Draw } from "../../kernel/draw.ts";
import { type StepPattern, STEP_VERBS, type StepVerb } from "../moments.ts";
import { countRangeBetween, durationRange } from "../quantities/quantity.ts";

/**
 * The field `when` of a fault: it begins right after a step of the protocol, not at a certain time. Such steps
 * last microseconds, so faults at random times hardly ever hit them.
 */

const NUMBER_MAX = 1000;
const NAMES_MAX = 100;
/** As long as the name of a message of a user's system may be. */
const stepName = z.string().min(1).max(1000);
const stepNames = z.array(stepName).min(1).max(NAMES_MAX);

/** The field in a plan. The fault waits from its `startMs` on, and is over at its `endMs` at the latest. */
export const whenSchema = z.strictObject({
  /** Whose step it is. */
  machine: z.string().min(1).max(64),
  /** One of these three: kinds of messages, or probes and states of the system. Each of the names counts. */
  sends: stepNames.optional(),
  receives: stepNames.optional(),
  reaches: stepNames.optional(),
  /** The fault begins when this happens for this many times, counted from `startMs`. */
  number: z.number().int().min(1).max(NUMBER_MAX),
  /** How long the fault lasts from then on. */
  lastsMs: z.number().min(0).max(2_592_000_000),
});

export type When = z.infer<typeof whenSchema>;

/** The field of a change of members. It waits for a step of any machine, and begins all the same if none comes. */
export const changeWhenSchema = whenSchema
  .omit({ machine: true, lastsMs: true })
  .extend({ withinMs: whenSchema.shape.lastsMs });

/** What a fault or a change waits for. */
export type Awaited = Pick<When, StepVerb | "number"> & { readonly machine?: string };

/** Returns null if the fields name no step, or several. */
export function stepOf(when: Awaited): StepPattern | null {
  const { machine, number } = when;
  const [step, ...others] = STEP_VERBS.flatMap((verb): StepPattern[] => {
    const names = when[verb];
    return names === undefined ? [] : [{ machine, verb, names, number }];
  });
  return others.length > 0 ? null : (step ?? null);
}

/** The names of the steps that a system has. */
export type StepNames = Readonly<Record<StepVerb, readonly string[]>>;

/** Stands for a name that the seed chooses. */
export const ANY_STEP = "any";

const names = z
  .union([stepName, stepNames])
  .transform((given) => (Array.isArray(given) ? given : [given]))
  .optional();

const WITHIN_USUAL = "200ms..2s";

/** The same in a scenario. If it has several of the three, the seed chooses one. */
export const whenSpecSchema = z
  .strictObject({
    sends: names.describe(
      "The machine has just sent a message of one of these kinds. Any: of a kind that the seed chooses.",
    ),
    receives: names.describe(
      "The machine has just received a message of one of these kinds. Any: as for `sends`.",
    ),
    reaches: names.describe(
      "The machine has just reached one of these probes or states. Any: one that the seed chooses.",
    ),
    number: countRangeBetween(1, NUMBER_MAX)
      .prefault("1..5")
      .describe("Which occurrence of the step is the trigger, counted from the start of the wait."),
    within: durationRange.prefault(WITHIN_USUAL).describe("How long to wait for the step."),
  })
  .meta({
    id: "when",
    description:
      "It begins right after a step of the protocol, such as { sends: store-reply }. A fault waits for a step of a " +
      "machine that it affects, and is skipped if none occurs. A change of members waits for a step of any machine, " +
      "and begins all the same if none comes.",
  });

export type WhenSpec = z.infer<typeof whenSpecSchema>;

/** A step, and how long a fault or a change waits for it. */
export interface DrawnStep {
  readonly step: Pick<When, StepVerb | "number">;
  readonly waitsMs: number;
}

/** Returns null if the system has none of the steps. */
export function drawStep(spec: WhenSpec, known: StepNames, draw: Draw): DrawnStep | null {
  const possible = STEP_VERBS.flatMap((verb): { readonly [Verb in StepVerb]?: string[] }[] => {
    const wanted = spec[verb] ?? [];
    const isAny = wanted.includes(ANY_STEP);
    const names = known[verb].filter((name) => isAny || wanted.includes(name));
    return names.length === 0 ? [] : [{ [verb]: isAny ? [draw.pick(verb, names)] : names }];
  });
  if (possible.length === 0) return null;
  const { number, within } = spec;
  return {
    step: { ...draw.pick("verb", possible), number: draw.int("number", number.min, number.max) },
    waitsMs: draw.between("within", within.min, within.max),
  };
}
