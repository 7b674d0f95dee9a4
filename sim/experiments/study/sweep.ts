/**
 * A sweep varies one thing, such as the load, and plots measures against it. Sweeps are not combined with
 * each other.
 */
import { z } from "zod";
import { textUpTo } from "../../engine/plan/scenario/bounded-values.ts";

const changes = z.record(z.string().max(64), z.unknown());
const measure = textUpTo(64);

export const sweepSchema = z.strictObject({
  label: z
    .string()
    .trim()
    .min(1)
    .max(80)
    .optional()
    .describe("What varies, with its unit. Default: the name of the sweep."),
  scenario: changes.default({}).describe("What all points change in the study's scenario."),
  points: z
    .record(textUpTo(40), changes)
    .refine((points) => Object.keys(points).length > 0, "expected at least one point")
    .describe("The points of the sweep: each axis label, with its changes to the scenario."),
  plots: z
    .array(
      z.union([measure, z.strictObject({ x: measure, y: measure })], {
        error: "expected a measure, or two such as { x: throughput, y: write-p99 }",
      }),
    )
    .min(1)
    .max(20)
    .describe("A measure to plot against the points, or two to plot against each other."),
});

export type SweepInput = z.infer<typeof sweepSchema>;

export interface Sweep {
  readonly name: string;
  readonly label: string;
  /** The measures to plot. Without `x`, the sweep's points are on the x axis. */
  readonly plots: readonly { readonly x?: string; readonly y: string }[];
}

export function sweepOf(name: string, { label = name, plots }: SweepInput): Sweep {
  return { name, label, plots: plots.map((plot) => (typeof plot === "string" ? { y: plot } : plot)) };
}

export function measuresOf({ plots }: Pick<Sweep, "plots">): string[] {
  return [...new Set(plots.flatMap(({ x, y }) => (x === undefined ? [y] : [x, y])))];
}

/**
 * The points of a sweep. Numeric names are sorted, because an object lists integer keys before fractional
 * ones. Others keep their order.
 */
export function pointsOf({ points }: SweepInput): [name: string, changes: SweepInput["scenario"]][] {
  const entries = Object.entries(points);
  const areNumbers = entries.every(([name]) => Number.isFinite(Number(name)));
  return areNumbers ? entries.sort(([a], [b]) => Number(a) - Number(b)) : entries;
}
