/** A step while its script is made. */
import type { Attributed } from "./accounts.ts";
import { type Step, withPlaceholders } from "./script.ts";

export interface Draft {
  step: Step;
  readonly role: Attributed["role"];
  readonly setsCookie: boolean;
  readonly reply: Attributed["reply"];
}

/** With its links led to other steps. */
export const renamed = (step: Step, names: ReadonlyMap<string, string>): Step =>
  withPlaceholders(step, (text) => text.replace(/^[\w-]+(?=\.)/, (name) => names.get(name) ?? name));

export const withMadeUpAccount = (step: Step): Step =>
  withPlaceholders(step, (text) => text.replace(/^user\d*\.name/, "word").replace(/^user\d*\./, ""));
