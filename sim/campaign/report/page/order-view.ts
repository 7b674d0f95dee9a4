import { byId, element, fill, milliseconds, quiet, svgElement } from "./dom.ts";
import { type OrderGeometry, orderGeometry } from "./order-geometry.ts";
import type { KeyHistory, PageOperation } from "./payload.ts";
import type { RunModel } from "./run-model.ts";

/** The margin above the first row. */
const TOP = 26;
const OPERATIONS_MAX = 200;

/**
 * Shows one key's operations as bars, each with its linearization point. If there is no valid order, shows
 * the longest valid prefix and the operations that cannot follow it.
 */
export function createOrderView(
  model: RunModel,
  select: (operation: PageOperation) => void,
): { show(key: string): void } {
  const choice = byId("order-key", HTMLSelectElement);
  const { keys, violations, operations } = model.payload;
  if (model.payload.programs !== null && keys.every(({ verdict }) => verdict === "none")) {
    choice.closest("section")?.remove();
    return { show() {} };
  }
  choice.replaceChildren(...keys.map(({ key }) => element("option", { value: key }, key)));
  choice.addEventListener("change", () => draw(choice.value));
  const container = byId("order", HTMLElement);
  let drawnWidth = 0;
  const [first] = keys;
  if (first !== undefined) draw(first.key);
  addEventListener("resize", () => {
    if (container.clientWidth !== drawnWidth) draw(choice.value);
  });

  function draw(key: string): void {
    const history = keys.find((candidate) => candidate.key === key);
    if (history === undefined) return;
    choice.value = key;
    drawnWidth = container.clientWidth;
    const proof = new Set(
      violations.filter((violation) => violation.key === key).flatMap((violation) => violation.operations),
    );
    fill(
      container,
      element("p", { id: "order-verdict" }, verdictText(history, operations)),
      history.hasExemptOperations === true &&
        quiet("The order leaves out misses that an eviction could explain."),
      orderChart(history, operations, proof, orderGeometry(drawnWidth), select),
      history.operations.length > OPERATIONS_MAX &&
        quiet(`The first ${OPERATIONS_MAX} of ${history.operations.length} operations.`),
    );
  }
  return { show: draw };
}

function verdictText(history: KeyHistory, operations: readonly PageOperation[]): string {
  const { verdict, points, blocked, isOfProof } = history;
  const names = blocked.map((place) => operations[place]?.name ?? operations[place]?.id).join(", ");
  switch (verdict) {
    case "order":
      return `Linearizable: each operation can be given one moment (the dot) at which it happened; their order is numbered.`;
    case "stuck":
      return `Not linearizable: the longest order${isOfProof ? " of the operations of the counterexample" : ""} has ${points.length} operations, and ${names} cannot follow: no remaining response matches the key's value at that point.`;
    case "unknown":
      return `Too many orders to try them all; the numbered order is valid for the first ${points.length} operations.`;
    case "none":
      return "No order is shown, because only the system's own model can interpret these operations.";
  }
}

function orderChart(
  history: KeyHistory,
  operations: readonly PageOperation[],
  proof: ReadonlySet<number>,
  geometry: OrderGeometry,
  select: (operation: PageOperation) => void,
): Node {
  const { isNarrow, width, left, right, rowHeight, barTop, barHeight } = geometry;
  const shown = history.operations.slice(0, OPERATIONS_MAX).flatMap((place) => {
    const operation = operations[place];
    return operation === undefined ? [] : [{ place, operation }];
  });
  const height = TOP + shown.length * rowHeight + 10;
  const startUs = Math.min(...shown.map(({ operation }) => operation.callUs));
  const stopUs = Math.max(...shown.map(({ operation }) => operation.returnUs ?? operation.callUs)) + 1;
  const x = (us: number): number => left + ((us - startUs) / (stopUs - startUs)) * (right - left);
  const numbers = new Map(
    history.points.map(([place, atUs], number) => [place, { number: number + 1, atUs }]),
  );
  const blocked = new Set(history.blocked);
  const rows = shown.map(({ place, operation }, row) =>
    rowOf(
      operation,
      TOP + row * rowHeight,
      geometry,
      x,
      stopUs,
      numbers.get(place),
      { isBlocked: blocked.has(place), isProof: proof.has(place) },
      select,
    ),
  );
  const path = history.points
    .map(([place, atUs]) => ({ row: shown.findIndex((candidate) => candidate.place === place), atUs }))
    .filter(({ row }) => row >= 0)
    .map(
      ({ row, atUs }, step) =>
        `${step === 0 ? "M" : "L"}${x(atUs).toFixed(1)} ${TOP + row * rowHeight + barTop + barHeight / 2}`,
    )
    .join(" ");
  return svgElement(
    "svg",
    {
      viewBox: `0 0 ${width} ${height}`,
      class: isNarrow ? "narrow" : "",
      width: "100%",
      role: "img",
      "aria-label": `Operations on ${history.key} in time`,
    },
    svgElement("text", { x: left, y: 14, class: "soft" }, `${milliseconds(startUs)} ms`),
    svgElement(
      "text",
      { x: right, y: 14, class: "soft", "text-anchor": "end" },
      `${milliseconds(stopUs - 1)} ms`,
    ),
    svgElement("path", { d: path, fill: "none", stroke: "var(--line)", "stroke-width": 1.5 }),
    ...rows,
  );
}

interface Marks {
  readonly isBlocked: boolean;
  readonly isProof: boolean;
}

function rowOf(
  operation: PageOperation,
  y: number,
  { width, rowHeight, barTop, barHeight, numberRight, words }: OrderGeometry,
  x: (us: number) => number,
  stopUs: number,
  point: { readonly number: number; readonly atUs: number } | undefined,
  { isBlocked, isProof }: Marks,
  select: (operation: PageOperation) => void,
): Node {
  const { id, node, sentence, request, answer, result, callUs, returnUs } = operation;
  const [from, to] = [x(callUs), x(returnUs ?? stopUs)];
  const colour = { ok: "var(--ok)", fail: "var(--fail)", indeterminate: "var(--unknown)" }[result];
  const text = `${request}: ${answer}`;
  const said = words(isBlocked ? `${text}  ✗` : text, from, to);
  const group = svgElement(
    "g",
    { class: isBlocked ? "operation blocked" : "operation", "data-id": id },
    svgElement(
      "title",
      {},
      `${sentence ?? `${id} ${request}`}: ${answer}, ${milliseconds(callUs)} to ${returnUs === null ? "the end" : milliseconds(returnUs)} ms`,
    ),
    (isBlocked || isProof) &&
      svgElement("rect", { x: 0, y: y + 1, width, height: rowHeight - 2, rx: 5, fill: "var(--bad-soft)" }),
    svgElement("text", { x: 8, y: y + 16 }, node === undefined ? id : `on ${node}`),
    svgElement("rect", {
      x: from,
      y: y + barTop,
      width: Math.max(3, to - from),
      height: barHeight,
      rx: 3,
      fill: colour,
      "fill-opacity": result === "ok" ? 0.35 : 0.12,
      stroke: isBlocked ? "var(--bad)" : colour,
      "stroke-width": isBlocked ? 2 : 1,
      ...(result === "indeterminate" && { "stroke-dasharray": "4 3" }),
    }),
    point !== undefined &&
      svgElement("circle", { cx: x(point.atUs), cy: y + barTop + barHeight / 2, r: 4, fill: colour }),
    point !== undefined &&
      svgElement(
        "text",
        { x: numberRight, y: y + 16, class: "soft", "text-anchor": "end" },
        `${point.number}`,
      ),
    svgElement("text", { x: said.x, y: y + 16, "text-anchor": said.anchor }, said.text),
  );
  group.addEventListener("click", () => select(operation));
  group.style.cursor = "pointer";
  return group;
}
