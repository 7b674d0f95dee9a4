import type { CampaignDocument } from "./document.ts";

/**
 * Replaces Infinity, which JSON cannot represent, as in the return time of an operation that never returned.
 */
const NEVER = "never";

/** Formats the document as the text of a file. Equal documents give equal texts. */
export function documentText(document: CampaignDocument): string {
  return `${JSON.stringify(document, (_name, value: unknown) => (value === Infinity ? NEVER : value), 1)}\n`;
}

/**
 * A reviver for `JSON.parse` that turns the string "never" in time fields back into Infinity, undoing
 * `documentText`.
 */
export function reviveNever(name: string, value: unknown): unknown {
  return value === NEVER && name.endsWith("Us") ? Infinity : value;
}
