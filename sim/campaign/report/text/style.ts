import { styleText } from "node:util";

/**
 * The text styles. Every renderer takes a Style, so that it need not know whether the output supports
 * colours.
 */
export interface Style {
  readonly strong: Setter;
  readonly faint: Setter;
  readonly good: Setter;
  readonly notable: Setter;
  readonly bad: Setter;
  /** The style of a command that the user can copy. */
  readonly command: Setter;
}

type Setter = (text: string) => string;
type Format = Parameters<typeof styleText>[0];

/** The caller decides per stream whether to use colours, so `styleText`'s own stream check is disabled. */
export function createStyle(isColoured: boolean): Style {
  const set =
    (...format: Extract<Format, readonly unknown[]>) =>
    (text: string): string =>
      isColoured && text !== "" ? styleText(format, text, { validateStream: false }) : text;
  return {
    strong: set("bold"),
    faint: set("dim"),
    good: set("green"),
    notable: set("yellow"),
    bad: set("red", "bold"),
    command: set("cyan"),
  };
}

export const plainStyle: Style = createStyle(false);
