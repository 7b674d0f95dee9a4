import type { DecisiveStep } from "../page/payload.ts";
import { lanesOf } from "../page/step-lanes.ts";
import { visible } from "../text/visible.ts";

/** A sequence diagram in text. All lines have the same width. */
export interface TextDiagram {
  readonly head: string;
  readonly rows: readonly string[];
  /** The lanes without any arrow, for the continuation lines of a wrapped step. */
  readonly idle: string;
}

/** Draws one lane for each machine. The lines are empty if the diagram would be wider than `widthMax`. */
export function textDiagram(steps: readonly DecisiveStep[], widthMax: number): TextDiagram {
  const lanes = lanesOf(steps);
  const pitch = Math.max(0, ...lanes.map((name) => visible(name).length)) + 2;
  if (lanes.length === 0 || pitch * lanes.length > widthMax) return { head: "", rows: [], idle: "" };
  const idle = "|".padEnd(pitch).repeat(lanes.length);
  const rows = steps.map(({ machine, from, isLoss }) => {
    if (machine === null) return "~".repeat(idle.trimEnd().length).padEnd(idle.length);
    const cells = idle.split("");
    const [start, end] = [lanes.indexOf(from ?? machine) * pitch, lanes.indexOf(machine) * pitch];
    cells.fill("-", Math.min(start, end), Math.max(start, end));
    cells[start] = "+";
    cells[end] = isLoss ? "x" : start === end ? "o" : start < end ? ">" : "<";
    return cells.join("");
  });
  return { head: lanes.map((name) => visible(name).padEnd(pitch)).join(""), rows, idle };
}
