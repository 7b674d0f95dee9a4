import type { CampaignDocument } from "./document.ts";

/**
 * Replaces Infinity, which JSON cannot represent, as in the return time of an operation that never returned.
 */
const NEVER = "never";

/** Formats the document as the text of a file. Equal documents give equal texts. */
export function documentText(document: CampaignDocument): string {
  const digests = new Set<string>();
  function replace(this: { readonly digest?: string }, name: string, value: unknown): unknown {
    if (name === "outline" && value !== undefined && this.digest !== undefined) {
      // All rows of a policy have the same source files, so only the first row describes them.
      if (digests.has(this.digest)) return undefined;
      digests.add(this.digest);
    }
    return value === Infinity ? NEVER : value;
  }
  return `${JSON.stringify(document, replace, 1)}\n`;
}

/**
 * A reviver for `JSON.parse` that turns the string "never" in time fields back into Infinity, undoing
 * `documentText`.
 */
export function reviveNever(name: string, value: unknown): unknown {
  return value === NEVER && name.endsWith("Us") ? Infinity : value;
}
