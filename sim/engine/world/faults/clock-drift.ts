import { z } from "zod";
import { countRangeBetween } from "../quantities/quantity.ts";
import { checkSkewBudget, clockEffect, type Direction, drawSigned, upTo } from "./clock-fault.ts";
import { amongShape } from "./fault-places.ts";
import { machineFault, type MachineFault } from "./machine-fault.ts";

/**
 * A fifth. That is far more than the error of any quartz, but possible in a virtual machine that loses clock
 * ticks.
 */
const PPM_MAX = 200_000;
/** How far a clock may be from the exact product, because it shows whole microseconds. */
const ROUNDING_MS = 0.005;

const DRIFT: Direction = ["fast", "slow", "either"];

export const clockDrift = machineFault({
  kind: "clock-drift",
  summary:
    "A machine's clock and timers run too fast or too slow. At the end its wall clock is corrected. Causes: a bad or hot oscillator, a busy host that loses clock ticks, a time service that is down.",
  specShape: {
    ...amongShape,
    ppm: countRangeBetween(1, PPM_MAX)
      .prefault("100..10000")
      .describe(
        "By how many millionths the rate is wrong: 10000 is a hundredth. Less when the fault lasts so long that " +
          "the clock would leave budget.clockSkew.",
      ),
    direction: z.enum(DRIFT).prefault("either").describe("Which way the rate is wrong."),
  },
  fields: {
    /** By how many millionths the clock runs too fast. Negative if it runs too slow. */
    ppm: z.number().min(-PPM_MAX).max(PPM_MAX),
  },
  checkSpec(_spec, setting) {
    if (setting.clockDriftPpm === 0) {
      const message =
        "clock-drift makes monotonic clocks wrong, by which values expire here (cluster.ttlMode: relative), but " +
        "budget.clockDrift is 0: say there by how many millionths, or leave the fault out";
      return [{ field: "kind", message }];
    }
    return checkSkewBudget("clock-drift", setting);
  },
  draw(spec, context) {
    const { draw, startMs, endMs, clockSkewMs, clockDriftPpm = PPM_MAX } = context;
    const mostInBand = (Math.max(0, clockSkewMs - ROUNDING_MS) * 1_000_000) / Math.max(1, endMs - startMs);
    const { min, max } = upTo(Math.min(mostInBand, clockDriftPpm), spec.ppm);
    return {
      ppm: drawSigned(Math.floor(draw.between("ppm", min, max) * 10) / 10, spec.direction, DRIFT, context),
    };
  },
  ...clockEffect<MachineFault & { ppm: number }>(({ machine, ppm }) => ({ machine, ppm, staysWrong: false })),
});
