import { plainStyle, type Style } from "./style.ts";

/** The output settings for rendering text: line width and colours. */
export interface Page {
  /** The line width, in characters. */
  readonly width: number;
  readonly style: Style;
  /**
   * Whether the output must fit one screen, as it does without `--full`. Renderers then omit or cut their
   * less important parts.
   */
  readonly isBrief?: boolean;
  /**
   * The one-line description of each check, by name. The default output prints it where it names a violated
   * check.
   */
  readonly checkSummaries?: ReadonlyMap<string, string>;
}

export const plainPage: Page = { width: 120, style: plainStyle };
