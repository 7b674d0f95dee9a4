/** Parses JSON. Returns undefined if the text is not JSON. */
export function tryJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/**
 * Like `tryJson`, but only for a text that begins as an object or a list, so that other texts cost no
 * exception.
 */
export function tryJsonObject(text: string): object | undefined {
  return /^[[{]/.test(text) ? (tryJson(text) as object | undefined) : undefined;
}
