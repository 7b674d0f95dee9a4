import { type Axis, isHiddenByTime, orderAxis, timeAxis } from "./axis.ts";
import type { Select } from "./calls/rows.ts";
import { byId } from "./dom.ts";
import { drawScene, targetNear } from "./draw.ts";
import type { Scene } from "./scene.ts";
import { CLIENT_ROW, createLayout, type Layout } from "./layout.ts";
import { countBins, drawOverview } from "./overview.ts";
import { type Colours, readColours } from "./palette.ts";
import type { RunModel } from "./run-model.ts";
import type { Filter, Selection } from "./selection.ts";
import { panned, showing, usAt, type View, xOf, zoomed } from "./view.ts";

/** The space-time diagram. It redraws itself when something changes, and reports clicks. */
export interface Timeline {
  redraw(): void;
  /** Rereads the page's colours after a theme change. */
  recolour(): void;
  zoom(factor: number): void;
  pan(share: number): void;
  show(fromUs: number, toUs: number): void;
  /** Pans and scrolls, if necessary, to bring a machine at a given time into view. */
  reveal(us: number, machine: number, event?: number): void;
  /** Picks the best axis for a counterexample, unless the user has chosen one. On the event-order axis, also zooms to its events. */
  focusOn(events: ReadonlySet<number>): void;
  readonly view: View;
}

export interface TimelineState {
  readonly selection: Selection;
  readonly mask: Uint8Array;
  readonly filter: Filter;
  readonly isFiltered: boolean;
}

export function createTimeline(run: RunModel, state: () => TimelineState, onSelect: Select): Timeline {
  const canvas = byId("diagram", HTMLCanvasElement);
  const overview = byId("overview", HTMLCanvasElement);
  const scroller = byId("scroller", HTMLElement);
  const axisList = byId("axis", HTMLSelectElement);
  // Programs' calls happen between events, so they cannot be placed on the event-order axis.
  const hasOrder = run.payload.programs === null;
  if (!hasOrder) axisList.closest("label")?.remove();
  let axis = timeAxis(run);
  let chosenKind: Axis["kind"] | null = null;
  let focus: ReadonlySet<number> = new Set();
  let model = run;
  let { endUs } = model.payload;
  let layout: Layout = createLayout(model.payload, canvas.clientWidth);
  let view: View = { fromUs: -endUs * 0.02, toUs: endUs * 1.02, left: layout.gutter, right: 800 };
  let isAsked = false;
  // Reading a CSS colour forces a style recalculation, so the colours are cached until the theme changes.
  let colours: Colours = readColours();
  let bins = countBins(model, overview.clientWidth);

  function scene(): Scene {
    const [top, bottom] = [scroller.scrollTop, scroller.scrollTop + scroller.clientHeight];
    return { model, axis, focus, layout, view, colours, top, bottom, ...state() };
  }

  function redraw(): void {
    if (isAsked) return;
    isAsked = true;
    requestAnimationFrame(draw);
  }

  function draw(): void {
    isAsked = false;
    const width = scroller.clientWidth;
    layout = createLayout(model.payload, width);
    view = { ...view, left: layout.gutter, right: width - 10 };
    const context = fit(canvas, width, layout.height);
    const drawn = scene();
    canvas.dataset["fromUs"] = String(axis.timeAt(view.fromUs));
    canvas.dataset["toUs"] = String(axis.timeAt(view.toUs));
    canvas.dataset["shapes"] = String(drawScene(context, drawn));
    const stripWidth = overview.clientWidth;
    if (bins.length !== Math.max(1, Math.floor(stripWidth / 2))) bins = countBins(model, stripWidth);
    drawOverview(fit(overview, stripWidth, 44), drawn, stripWidth, bins);
  }

  function look(next: View): void {
    view = next;
    redraw();
  }

  function show(fromUs: number, toUs: number): void {
    look(showing(view, axis.positionOf(fromUs), axis.positionOf(toUs), endUs));
  }

  /** Switches to another axis, keeping the same part of the run in view. */
  function setAxis(kind: Axis["kind"]): void {
    if (kind === "time" && axis.kind === "time") return;
    const [fromUs, toUs] = [axis.timeAt(view.fromUs), axis.timeAt(view.toUs)];
    axis = kind === "time" ? timeAxis(run) : orderAxis(run, focus);
    ({ model } = axis);
    ({ endUs } = model.payload);
    bins = countBins(model, overview.clientWidth);
    axisList.value = kind;
    show(fromUs, toUs + 1);
  }

  axisList.addEventListener("change", () => {
    chosenKind = axisList.value === "order" ? "order" : "time";
    setAxis(chosenKind);
  });

  function select(x: number, y: number): void {
    const near = targetNear(scene(), x, y);
    if (near !== null) onSelect(near);
    else {
      const operation = model.payload.operations.findIndex(({ client, callUs, returnUs }) => {
        const inTime =
          x >= xOf(view, callUs) - 3 &&
          x <= Math.max(xOf(view, returnUs ?? endUs), xOf(view, callUs) + 3) + 3;
        return inTime && Math.abs(layout.clientY(client) - y) < CLIENT_ROW / 2;
      });
      const found = model.payload.operations[operation];
      const target = found?.returnEvent ?? found?.callEvent ?? null;
      if (target !== null) onSelect({ event: target, call: null });
    }
  }

  let drag: { readonly x: number; readonly from: View; hasMoved: boolean } | null = null;
  canvas.addEventListener("pointerdown", (event) => {
    if (event.button !== 0) return;
    drag = { x: event.clientX, from: view, hasMoved: false };
    canvas.setPointerCapture(event.pointerId);
  });
  canvas.addEventListener("pointermove", (event) => {
    if (drag === null) return;
    const moved = drag.x - event.clientX;
    if (Math.abs(moved) > 3) drag.hasMoved = true;
    if (!drag.hasMoved) return;
    canvas.classList.add("dragging");
    look(panned(drag.from, moved, endUs));
  });
  canvas.addEventListener("pointerup", (event) => {
    const { left, top } = canvas.getBoundingClientRect();
    if (drag?.hasMoved === false) select(event.clientX - left, event.clientY - top);
    drag = null;
    canvas.classList.remove("dragging");
  });
  canvas.addEventListener("pointercancel", () => (drag = null));
  canvas.addEventListener(
    "wheel",
    (event) => {
      const x = event.clientX - canvas.getBoundingClientRect().left;
      if (event.ctrlKey || event.metaKey) look(zoomed(view, Math.exp(-event.deltaY / 240), x, endUs));
      else if (event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY)) {
        look(panned(view, event.deltaX === 0 ? event.deltaY : event.deltaX, endUs));
      } else return;
      event.preventDefault();
    },
    { passive: false },
  );
  canvas.addEventListener("dblclick", (event) => {
    look(zoomed(view, 4, event.clientX - canvas.getBoundingClientRect().left, endUs));
  });
  scroller.addEventListener("scroll", redraw);
  new ResizeObserver(redraw).observe(scroller);

  const jump = (event: PointerEvent): void => {
    const { left, width } = overview.getBoundingClientRect();
    const middle = ((event.clientX - left) / width) * endUs;
    const half = (view.toUs - view.fromUs) / 2;
    look(showing(view, middle - half, middle + half, endUs));
  };
  overview.addEventListener("pointerdown", (event) => {
    overview.setPointerCapture(event.pointerId);
    jump(event);
  });
  overview.addEventListener("pointermove", (event) => {
    if (event.buttons === 1) jump(event);
  });

  return {
    get view() {
      return view;
    },
    redraw,
    recolour() {
      colours = readColours();
      redraw();
    },
    zoom: (factor) => look(zoomed(view, factor, (view.left + view.right) / 2, endUs)),
    pan: (share) => look(panned(view, share * (view.right - view.left), endUs)),
    show,
    focusOn(events) {
      focus = events;
      setAxis(chosenKind ?? (hasOrder && isHiddenByTime(run, focus) ? "order" : "time"));
      if (axis.kind === "time" || focus.size === 0) return;
      const positions = [...focus].map((event) => model.timeUs[event] ?? 0);
      const [from, to] = [positions[0] ?? 0, positions.at(-1) ?? 0];
      look(showing(view, from - (to - from) * 0.03, to + (to - from) * 0.05, endUs));
    },
    reveal(timeUs, machine, event = -1) {
      const us = model.timeUs[event] ?? axis.positionOf(timeUs);
      const air = (view.toUs - view.fromUs) * 0.08;
      const isSeen = us > usAt(view, view.left) + air && us < usAt(view, view.right) - air;
      const half = (view.toUs - view.fromUs) / 2;
      if (isSeen) redraw();
      else look(showing(view, us - half, us + half, endUs));
      const y = machine < 0 ? 0 : layout.machineY(machine);
      if (y < scroller.scrollTop + 40 || y > scroller.scrollTop + scroller.clientHeight - 20) {
        scroller.scrollTop = y - scroller.clientHeight / 2;
      }
    },
  };
}

/** Sizes the canvas for the screen's pixel ratio, and returns a context that draws in CSS pixels. */
function fit(canvas: HTMLCanvasElement, width: number, height: number): CanvasRenderingContext2D {
  const scale = window.devicePixelRatio || 1;
  const [pixelsWide, pixelsHigh] = [Math.round(width * scale), Math.round(height * scale)];
  if (canvas.width !== pixelsWide || canvas.height !== pixelsHigh) {
    canvas.width = pixelsWide;
    canvas.height = pixelsHigh;
    canvas.style.height = `${height}px`;
  }
  const context = canvas.getContext("2d");
  if (context === null) throw new Error("this browser cannot draw");
  context.setTransform(scale, 0, 0, scale, 0, 0);
  return context;
}
