import { z } from "zod";
import { countRange } from "../quantities/quantity.ts";
import { type Range, wholeMicros } from "../quantities/quantity-text.ts";
import { clogOf } from "./clog.ts";
import {
  faultWindow,
  type FaultKind,
  type FaultStep,
  type FieldProblem,
  machineName,
  timeSpan,
} from "./fault-kind.ts";

const faultSchema = z.strictObject({
  kind: z.literal("swizzle-clog"),
  ...faultWindow,
  /** When all links of each machine are clogged. */
  clogs: z
    .array(z.strictObject({ machine: machineName, ...timeSpan }))
    .min(1)
    .max(1000),
});

type SwizzleClog = z.infer<typeof faultSchema>;

interface SwizzleClogSpec {
  readonly size?: Range | undefined;
}

const SIZE_MIN_USUAL = 2;

export const swizzleClog = {
  kind: "swizzle-clog",
  summary:
    "The links of some machines are clogged one machine after the other, and released in another order, so that machines know different states of the cluster. Cause: a change of the network, step by step. (This fault comes from FoundationDB.)",
  specShape: {
    size: countRange.optional().describe("How many machines. Default: from two to all."),
  },
  faultSchema,
  machinesMin: 2,
  impairsNetwork: true,
  isTimed: true,
  checkSpec({ size }, { places }) {
    const machineCount = places.machines.length;
    if (size === undefined || (size.min >= 1 && size.max <= machineCount)) return [];
    return [{ field: "size", message: `expected from 1 to ${machineCount} machines` }];
  },
  /**
   * The machines are clogged in the first half of the time and released in the second, both at even
   * intervals.
   */
  draw(spec, { machines, draw, startMs, endMs }) {
    const { min, max } = spec.size ?? { min: SIZE_MIN_USUAL, max: machines.length };
    const chosen = draw.shuffle("clog", machines).slice(0, draw.int("size", min, max));
    const opened = draw.shuffle("open", chosen);
    const stepMs = (endMs - startMs) / 2 / chosen.length;
    return {
      kind: "swizzle-clog",
      startMs,
      endMs,
      clogs: chosen.map((machine, index) => ({
        machine,
        startMs: wholeMicros(startMs + index * stepMs),
        endMs: wholeMicros(endMs - opened.indexOf(machine) * stepMs),
      })),
    };
  },
  machines: ({ clogs }) => clogs.map(({ machine }) => machine),
  forgets: () => [],
  checkFault({ startMs, endMs, clogs }) {
    return clogs.flatMap((each): FieldProblem[] =>
      startMs <= each.startMs && each.startMs <= each.endMs && each.endMs <= endMs
        ? []
        : [
            {
              field: "clogs",
              message: `expected each within ${startMs} to ${endMs}, got ${each.startMs} to ${each.endMs}`,
            },
          ],
    );
  },
  steps: ({ startMs, endMs, clogs }) =>
    clogs
      .flatMap((each): FaultStep[] => {
        const { machine } = each;
        if (each.startMs === each.endMs) return [];
        return [
          {
            atMs: each.startMs,
            what: `clogs ${machine}`,
            run: ({ network }) => network.impose(each, clogOf(machine)),
          },
          { atMs: each.endMs, what: `opens ${machine}`, run: ({ network }) => network.lift(each) },
        ];
      })
      .filter(({ atMs }) => atMs > startMs && atMs < endMs)
      .sort((a, b) => a.atMs - b.atMs),
  start(world, { startMs, clogs }) {
    for (const each of clogs) {
      if (each.startMs <= startMs && each.endMs > startMs) world.network.impose(each, clogOf(each.machine));
    }
  },
  stop(world, { clogs }) {
    for (const each of clogs) world.network.lift(each);
  },
} satisfies FaultKind<SwizzleClogSpec, SwizzleClog>;
