import { z } from "zod";
import { wholeMicros } from "../quantities/quantity-text.ts";
import { type FaultKind, faultWindow, millis } from "./fault-kind.ts";

export const EFFECTS = [
  "lose",
  "delay",
  "overlap",
  "repeat",
  "crash",
  "power-cut",
  "pause",
  "isolate",
  "stall",
  "fail",
  "deadlock",
  "terminate",
] as const;
export type Effect = (typeof EFFECTS)[number];

/** Only a proxy that retries repeats a request. The last three are tried at every call by the scenario `partial-failures`. */
const USUAL = EFFECTS.filter((effect) => !["repeat", "fail", "deadlock", "terminate"].includes(effect));

/** The targets that the run resolves: see `sim/engine/run/aim/target-matcher.ts`. */
export const ANY = "any";
export const EACH = "each";
export const INTERNAL = "internal";
export const RARE = "rare";

export const isNamed = (target: string): boolean => ![ANY, EACH, INTERNAL, RARE].includes(target);

const RARE_SHARE = 0.25;

const effect = z.enum(EFFECTS);
const target = z.string().min(1).max(1000);

const faultSchema = z.strictObject({
  kind: z.literal("aimed"),
  ...faultWindow,
  effect,
  /** A kind of step as reports name it, `any`, `each`, `internal` or `rare`. */
  target,
  /** Chooses the kind for `any`, `each` and `internal`. */
  pick: z.int().min(0).optional(),
  /** Which occurrence of the target it hits, counted from `startMs`. */
  number: z.int().min(1),
  /** It also hits each later occurrence, until `endMs`. */
  persists: z.boolean().optional(),
  /** How long the effect lasts, until `endMs` at most. */
  lastsMs: millis,
});

export type AimedFault = z.infer<typeof faultSchema>;

interface AimedSpec {
  readonly effect: readonly Effect[];
  readonly target?: string | undefined;
  readonly persists?: boolean | undefined;
}

const refuseWhen = ({ when }: { readonly when?: unknown }) =>
  when === undefined ? [] : [{ field: "when", message: "an aimed fault has its own trigger: use `target`" }];

export const aimed = {
  kind: "aimed",
  summary:
    "A fault hits one call, disk sync or log line of a Node.js program. Each kind of step that the run has shown is equally likely, however often it happens. Other systems do not notice it.",
  specShape: {
    effect: z
      .union([effect, z.array(effect).min(1)])
      .transform((given) => (Array.isArray(given) ? given : [given]))
      .prefault(USUAL)
      .describe("What happens to the message, or to its machine right after the step."),
    target: target
      .optional()
      .describe(
        "A step as `run --full` lists it; `each` for all steps and effects in turn, `any`, `internal` or `rare`. Default: the seed chooses.",
      ),
    persists: z
      .boolean()
      .optional()
      .describe("Hit the step every time while the fault lasts, retries included."),
  },
  faultSchema,
  machinesMin: 1,
  impairsNetwork: true,
  needsPrograms: true,
  checkSpec: refuseWhen,
  checkFault: refuseWhen,
  draw(spec, { draw, startMs, endMs, turn = 0 }) {
    const { target = draw.uniform("rare") < RARE_SHARE ? RARE : ANY } = spec;
    const share = draw.uniform("length");
    return {
      kind: "aimed",
      startMs,
      endMs,
      effect:
        target === EACH
          ? (spec.effect[turn % spec.effect.length] as Effect)
          : draw.pick("effect", spec.effect),
      target,
      ...((target === ANY || target === INTERNAL) && { pick: draw.int("pick", 0, 9999) }),
      // Each effect is at another step, so that the faults of one run do not all hit the same message.
      ...(target === EACH && { pick: Math.floor(turn / spec.effect.length) + (turn % spec.effect.length) }),
      number: target === RARE ? draw.int("number", 1, 4) : 1,
      ...(spec.persists === true && { persists: true }),
      // Races need short effects, and timeouts long ones: three in ten last to the end, unless they are to happen again.
      lastsMs: wholeMicros(
        (endMs - startMs) * Math.min(1, (spec.persists === true ? 0.3 : 2) * share * share),
      ),
    };
  },
  machines: () => [],
  forgets: () => [],
  // Its target is known only at the step, so `sim/engine/run/aim` carries it out.
  start() {},
  stop() {},
} satisfies FaultKind<AimedSpec, AimedFault>;
