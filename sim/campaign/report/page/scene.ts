import type { Axis } from "./axis.ts";
import type { Layout } from "./layout.ts";
import type { Colours } from "./palette.ts";
import type { RunModel } from "./run-model.ts";
import type { Filter, Selection } from "./selection.ts";
import type { View } from "./view.ts";

/** Everything that a drawing depends on. */
export interface Scene {
  /** The model of the axis. */
  readonly model: RunModel;
  readonly axis: Axis;
  /** The events of the chosen counterexample. */
  readonly focus: ReadonlySet<number>;
  readonly layout: Layout;
  readonly view: View;
  readonly colours: Colours;
  readonly selection: Selection;
  readonly mask: Uint8Array;
  readonly filter: Filter;
  readonly isFiltered: boolean;
  /** What of the height can be seen. */
  readonly top: number;
  readonly bottom: number;
}

export type Context = CanvasRenderingContext2D;
