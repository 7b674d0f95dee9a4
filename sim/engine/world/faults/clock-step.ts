import { z } from "zod";
import { DURATION_MS_MAX, durationText, type Range, wholeMicros } from "../quantities/quantity-text.ts";
import { durationRange } from "../quantities/quantity.ts";
import { checkSkewBudget, clockEffect, type Direction, drawSigned, upTo } from "./clock-fault.ts";
import type { FieldProblem, Setting } from "./fault-kind.ts";
import { amongShape } from "./fault-places.ts";
import { machineFault, type MachineFault } from "./machine-fault.ts";

/**
 * Two faults that make a wall clock wrong by a constant: it is wrong from the start, or it is set while
 * programs run. They do not affect the monotonic clock.
 */

interface StepSpec {
  readonly by?: Range | undefined;
  readonly direction: string;
}

interface JumpSpec extends StepSpec {
  readonly corrected: boolean;
}

const signedMs = z.number().min(-DURATION_MS_MAX).max(DURATION_MS_MAX);
const by = durationRange
  .optional()
  .describe("By how much the wall clock is wrong. Default: from a tenth of budget.clockSkew to all of it.");

function checkStep(kind: string, spec: StepSpec, setting: Setting): readonly FieldProblem[] {
  const { clockSkewMs } = setting;
  if (spec.by === undefined || clockSkewMs === 0 || spec.by.min <= clockSkewMs) {
    return checkSkewBudget(kind, setting);
  }
  const message =
    `expected at most budget.clockSkew (${durationText(clockSkewMs)}) at the lower end, ` +
    `got ${durationText(spec.by.min)}`;
  return [{ field: "by", message }];
}

function sizeOf({ by: range }: StepSpec, { clockSkewMs }: Setting): Range {
  return upTo(clockSkewMs, range ?? { min: clockSkewMs / 10, max: clockSkewMs });
}

const OFFSET: Direction = ["ahead", "behind", "either"];

export const clockOffset = machineFault({
  kind: "clock-offset",
  summary:
    "A machine's wall clock is ahead or behind by a constant, by default from the start of the run until all faults end. Causes: a clock that was set by hand, a time server that is wrong.",
  specShape: {
    ...amongShape,
    by,
    direction: z.enum(OFFSET).prefault("either").describe("Which way the clock is wrong."),
  },
  fields: {
    /** How far the wall clock is ahead. Negative if it is behind. */
    offsetMs: signedMs,
  },
  usualShare: { min: 1, max: 1 },
  checkSpec: (spec, setting) => checkStep("clock-offset", spec, setting),
  draw(spec, context) {
    const { draw } = context;
    const { min, max } = sizeOf(spec, context);
    return {
      offsetMs: drawSigned(wholeMicros(draw.between("by", min, max)), spec.direction, OFFSET, context),
    };
  },
  ...clockEffect<MachineFault & { offsetMs: number }>(({ machine, offsetMs }) => ({
    machine,
    aheadUs: Math.round(offsetMs * 1000),
    staysWrong: false,
  })),
});

const JUMP: Direction = ["forward", "backward", "either"];

/** Whether the only clock is set back for good. No other one disagrees then, so no budget limits that. */
function isNewTime({ direction, corrected }: JumpSpec, { machines }: Setting): boolean {
  return machines.length === 1 && direction === "backward" && !corrected;
}

/** How far that clock is set back if there is no budget to take a default from. */
const NEW_TIME_BY: Range = { min: 1000, max: 3_600_000 };

function jumpSizeOf(spec: JumpSpec, setting: Setting): Range {
  if (!isNewTime(spec, setting)) return sizeOf(spec, setting);
  return spec.by ?? (setting.clockSkewMs === 0 ? NEW_TIME_BY : sizeOf(spec, setting));
}

export const clockJump = machineFault({
  kind: "clock-jump",
  summary:
    "A machine's wall clock jumps forward or backward while programs run, and is corrected at the end. Causes: an NTP step, an administrator's typo, a virtual machine that is resumed.",
  specShape: {
    ...amongShape,
    by,
    direction: z.enum(JUMP).prefault("either").describe("Which way the clock jumps."),
    corrected: z
      .boolean()
      .default(true)
      .describe("Whether it jumps back at the end; otherwise it stays wrong for the rest of the run."),
  },
  fields: {
    /** How far the wall clock jumps at the start. Negative for a jump back. */
    jumpMs: signedMs,
    /** Whether the clock jumps back to the right time at the end. Otherwise it stays wrong. */
    isCorrected: z.boolean(),
  },
  checkSpec: (spec, setting) => (isNewTime(spec, setting) ? [] : checkStep("clock-jump", spec, setting)),
  draw(spec, context) {
    const { draw } = context;
    const { min, max } = jumpSizeOf(spec, context);
    return {
      jumpMs: drawSigned(wholeMicros(draw.between("by", min, max)), spec.direction, JUMP, context),
      isCorrected: spec.corrected,
    };
  },
  ...clockEffect<MachineFault & { jumpMs: number; isCorrected: boolean }>(
    ({ machine, jumpMs, isCorrected }) => ({
      machine,
      aheadUs: Math.round(jumpMs * 1000),
      staysWrong: !isCorrected,
    }),
  ),
});
