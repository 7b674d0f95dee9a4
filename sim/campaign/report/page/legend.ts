import { byId, element, svgElement } from "./dom.ts";
import type { RunModel } from "./run-model.ts";

export function showLegend({ payload, marks }: RunModel): void {
  const { changes, absences } = payload;
  const isMarked = marks.length > 0;
  const box = (attributes: Readonly<Record<string, string | number>>): Node =>
    svgElement("rect", { x: 1, y: 3, width: 20, height: 10, ...attributes });
  const line = (d: string, colour: string, width = 1.5): Node =>
    svgElement("path", { d, stroke: `var(--${colour})`, fill: "none", "stroke-width": width });
  const pale = (colour: string) => ({
    fill: `var(--${colour})`,
    "fill-opacity": 0.25,
    stroke: `var(--${colour})`,
  });
  const cross = line("M1 2 L11 8 M8 5 L14 11 M14 5 L8 11", "lost");
  const arrow = line("M1 3 L19 12 M19 12 L12 12 M19 12 L16 6", "message");
  const diamond = svgElement("path", { d: "M11 2 L17 8 L11 14 L5 8 Z", fill: "var(--fault-ink)" });
  const entries: readonly (readonly [Node, string])[] = [
    [box({ fill: "var(--ok)" }), "operation ok"],
    [box(pale("fail")), "failed"],
    [box({ ...pale("unknown"), "stroke-dasharray": "4 3" }), "indeterminate: may have happened"],
    [arrow, payload.programs === null ? "message" : "request or answer"],
    [cross, payload.programs === null ? "lost message" : "never read"],
    [box({ fill: "var(--fault)" }), "fault"],
    [box({ fill: "var(--down)" }), "machine down"],
    ...(changes.length + absences.length === 0
      ? []
      : [
          [box({ fill: "var(--change)" }), "change of the cluster"] as const,
          [box({ fill: "var(--absent)" }), "no member"] as const,
        ]),
    ...(isMarked ? [[diamond, "a disk, process or detour event on a machine"] as const] : []),
    [box({ fill: "none", stroke: "var(--bad)", "stroke-width": 2 }), "in the counterexample"],
    [line("M1 12 L10 4 L21 4", "accent", 2.5), "what led to the selected event"],
  ];
  byId("legend", HTMLElement).replaceChildren(
    ...entries.map(([shape, text]) =>
      element("li", {}, svgElement("svg", { width: 22, height: 16, "aria-hidden": "true" }, shape), text),
    ),
  );
}
