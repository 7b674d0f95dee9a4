/**
 * Variations of the option `faults`. A race also depends on message delays, which any edit of the script
 * draws anew. So a list that passes under its own seed does not show that its bug is fixed.
 */
import { groupBy, without } from "../../engine/kernel/collections.ts";
import { createDraw, type Draw } from "../../engine/kernel/draw.ts";
import { wholeMicros } from "../../engine/world/quantities/quantity-text.ts";
import { LATE, type PlacedFault } from "./placed-fault.ts";
import { timerLateMsMaxOf } from "./script-options.ts";
import type { ScriptSetup } from "./script-target.ts";
import { SingleFaults } from "./single-faults.ts";
import { siteLines } from "./timeline.ts";
import { type TrackedCall, withoutNode } from "./tracked-call.ts";

export interface ListedRun {
  readonly seed: number;
  readonly faults: readonly PlacedFault[];
}

type Limits = Pick<ScriptSetup, "options" | "scenario">;

const VARIATIONS = 30;

/** A list without a seed or a scenario's faults was not printed by a search, and runs as it is written. */
export function scriptVariationCount({ options, scenario }: Limits): number {
  return options.variations ?? (options.seed !== undefined || scenario.faults.length > 0 ? VARIATIONS : 0);
}

/**
 * Variations take turns to change the seed, the faults, and both. Faults change only within what the scenario
 * allows, so that correct code passes.
 *
 * @param number counts from 1. The same number always gives the same variation
 * @param calls the calls that the script made under the listed faults
 */
export function scriptVariation(
  { seed, faults }: ListedRun,
  number: number,
  calls: readonly TrackedCall[],
  limits: Limits,
): ListedRun {
  const otherSeed = (seed + number) % Number.MAX_SAFE_INTEGER;
  if (number % 3 === 1 || limits.scenario.faults.length === 0) return { seed: otherSeed, faults };
  const varied = faults.map((placed, index) => {
    const draw = createDraw(number).at(index);
    return withOtherTimes(atOtherCall(placed, calls, draw), limits, draw);
  });
  const keepsSeed = number % 3 === 2 && JSON.stringify(varied) !== JSON.stringify(faults);
  return { seed: keepsSeed ? seed : otherSeed, faults: varied };
}

/**
 * An added or removed call renumbers the later calls of the same name. A failure never prints `nth: 1`, so
 * that is the user's own choice.
 */
function atOtherCall(placed: PlacedFault, calls: readonly TrackedCall[], draw: Draw): PlacedFault {
  const named = calls.filter(({ call }) => call === placed.call);
  if (placed.nth === 1 || named.length < 2 || draw.uniform("keeps call") < 0.3) return placed;
  return withNth(placed, draw.pick("call", named).nth);
}

function withOtherTimes(placed: PlacedFault, limits: Limits, draw: Draw): PlacedFault {
  const { kind, afterMs, lastsMs } = placed;
  const spread = draw.pick("spread", [0.05, 0.2, 1]);
  const scaled = (ms: number, label: string): number => ms * (1 + spread) ** draw.between(label, -1, 1);
  const moved =
    afterMs === undefined ? placed : { ...placed, afterMs: wholeMicros(scaled(afterMs, "after")) };
  // The clogs of a fault have times of their own, which must lie within its length.
  if (lastsMs === undefined || "clogs" in placed) return moved;
  // The `lasts` of an aimed fault is the period in which it may hit, and not the length of a hit.
  const specs = limits.scenario.faults.filter((spec) => spec.kind === kind && kind !== "aimed");
  const ranges =
    kind === LATE ? [{ min: 0, max: timerLateMsMaxOf(limits) }] : specs.map(({ lasts }) => lasts);
  const { min = 0, max = lastsMs } = ranges.find((each) => each.min <= lastsMs && lastsMs <= each.max) ?? {};
  return { ...moved, lastsMs: wholeMicros(Math.min(max, Math.max(min, scaled(lastsMs, "lasts")))) };
}

/**
 * A fault without `nth` hits the first call with a given name, so editing the script could silently move it
 * to an earlier call. To guard against that, it is also tried on the first such call from every other line.
 * @returns the list of faults for each extra run
 */
export function movedToOtherLines(
  faults: readonly PlacedFault[],
  calls: readonly TrackedCall[],
): PlacedFault[][] {
  return faults.flatMap((placed, index) => {
    if (placed.nth !== undefined) return [];
    const named = calls.filter(({ call }) => call === placed.call);
    const [, ...others] = groupBy(named, ({ at }) => siteLines(at).join(" ")).values();
    return others.map(([{ nth }]) => faults.with(index, withNth(placed, nth)));
  });
}

/**
 * An edit may send a call to another node. So each fault is also tried at the first such call on every other
 * node, if the scenario allows a fault of its kind there.
 * @returns the list of faults for each extra run
 */
export function movedToOtherNodes(
  faults: readonly PlacedFault[],
  calls: readonly TrackedCall[],
  setup: ScriptSetup,
): PlacedFault[][] {
  const allowed = new SingleFaults(setup.scenario, setup.planFor(setup.seeds.first), timerLateMsMaxOf(setup));
  return faults.flatMap((placed, index) => {
    const { call: name, kind, moment } = placed;
    if (name === undefined || placed.nth === 1) return [];
    return calls
      .filter(({ call, nth }) => nth === 1 && call !== name && withoutNode(call) === withoutNode(name))
      .flatMap((call) => {
        const moved = (["fails", "loses its response", "is late"] as const)
          .flatMap((outcome) => allowed.variantsFor(call, outcome).flat())
          .map(({ place, lastsMs }) => place(lastsMs))
          .find((each) => each?.kind === kind && each.moment === moment);
        return moved === undefined ? [] : [faults.with(index, moved)];
      });
  });
}

function withNth(placed: PlacedFault, nth: number): PlacedFault {
  return { call: placed.call, ...(nth > 1 && { nth }), ...without(placed, "call", "nth") } as PlacedFault;
}
