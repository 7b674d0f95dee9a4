/** Truncates a text to at most `lengthMax` characters, ending with an ellipsis if it was longer. */
export function shortened(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text;
  // Do not leave half of a surrogate pair at the end.
  return `${text.slice(0, Math.max(0, lengthMax - 1)).replace(/[\uD800-\uDBFF]$/, "")}…`;
}
