/** A script step under construction. */
import type { Attributed } from "./accounts.ts";
import { type RecordedStep, withPlaceholders } from "./script.ts";

export interface Draft {
  step: RecordedStep;
  readonly role: Attributed["role"];
  readonly setsCookie: boolean;
  readonly reply: Attributed["reply"];
}

/** Returns the step with its references to other steps renamed. */
export const renamed = (step: RecordedStep, names: ReadonlyMap<string, string>): RecordedStep =>
  withPlaceholders(step, (text) => text.replace(/^[\w-]+(?=\.)/, (name) => names.get(name) ?? name));

export const withMadeUpAccount = (step: RecordedStep): RecordedStep =>
  withPlaceholders(step, (text) => text.replace(/^user\d*\.name/, "word").replace(/^user\d*\./, ""));
