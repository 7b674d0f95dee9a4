import type { Draw } from "../../kernel/draw.ts";
import { type Range, wholeMicros } from "../quantities/quantity-text.ts";

/**
 * Draws the probability that a fault has an effect, in steps of a thousandth unless the range needs finer
 * ones.
 */
export function drawShare(draw: Draw, { min, max }: Range): number {
  const share = draw.between("share", min, max);
  const rounded = Math.round(share * 1000) / 1000;
  const fits = fine(min) <= rounded && rounded <= fine(max) && max >= 0.001;
  return fits ? rounded : fine(share);
}

function fine(share: number): number {
  return Number(share.toPrecision(6));
}

/**
 * Draws how much of a resource, such as bandwidth, a fault leaves. Weaker faults use the upper end of the
 * range.
 */
export function drawRest(draw: Draw, label: string, { min, max }: Range): number {
  return Math.round(max - draw.between(label, 0, 1) * (max - min));
}

/** Draws a factor in steps of a tenth. */
export function drawFactor(draw: Draw, { min, max }: Range): number {
  return Math.round(draw.between("factor", min, max) * 10) / 10;
}

export function drawPositiveMs(draw: Draw, label: string, { min, max }: Range): number {
  return Math.max(0.001, wholeMicros(draw.between(label, min, max)));
}
