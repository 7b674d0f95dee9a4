import { plainStyle, type Style } from "./style.ts";

/** The output settings for rendering text: line width and colours. */
export interface Page {
  /** The line width, in characters. */
  readonly width: number;
  readonly style: Style;
}

export const plainPage: Page = { width: 120, style: plainStyle };
