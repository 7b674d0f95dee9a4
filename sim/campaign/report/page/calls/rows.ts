import { actionButton, element } from "../dom.ts";
import type { PageCall } from "./payload.ts";

/** Something that can be selected: a call, or an event if `call` is null. */
export interface SelectionTarget {
  readonly call: number | null;
  readonly event: number;
}

export type Select = (target: SelectionTarget) => void;

export const nameOfTarget = ({ call, event }: SelectionTarget): string =>
  call === null ? `event ${event}` : `call ${call}`;

/** A row that selects its target. All rows of the selected target are marked. */
export function rowButton(target: SelectionTarget, select: Select, ...cells: readonly Node[]): HTMLElement {
  return actionButton(() => select(target), { class: "line", "data-target": nameOfTarget(target) }, ...cells);
}

/** The cells that show a call's result, and the data that it changed. */
export function outcomeCells({ result, outcome, change }: PageCall): Node[] {
  return [cell(`outcome ${result}`, outcome), ...(change === null ? [] : [cell("change", change)])];
}

export const cell = (name: string, ...children: readonly (Node | string)[]): HTMLElement =>
  element("span", { class: name }, ...children);
