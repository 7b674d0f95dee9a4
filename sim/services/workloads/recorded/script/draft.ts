/** A request of the replay script while the script is being built. */
import type { Attributed } from "./account.ts";
import { type RecordedStep, withPlaceholders } from "./script.ts";

export interface Draft {
  step: RecordedStep;
  readonly role: Attributed["role"];
  readonly isLate: boolean;
  readonly setsCookie: boolean;
  readonly reply: Attributed["reply"];
}

/**
 * Returns the request with the names in its placeholders, which refer to other requests, replaced according
 * to `names`.
 */
export const renamed = (step: RecordedStep, names: ReadonlyMap<string, string>): RecordedStep =>
  withPlaceholders(step, (text) => text.replace(/^[\w-]+(?=\.)/, (name) => names.get(name) ?? name));

export const withMadeUpAccount = (step: RecordedStep): RecordedStep =>
  withPlaceholders(step, (text) => text.replace(/^user\d*\.name/, "word").replace(/^user\d*\./, ""));
