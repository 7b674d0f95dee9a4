/** Whoever shows a report takes only so much of it: what people need to go on must be within. */

/** The text as far as there is room for it, and after it the last line whole: the command that replays it. */
export function fitBefore(lastLine: string, text: string, lengthMax: number): string {
  const room = lengthMax - lastLine.length - 1;
  return room < 1 ? lastLine : `${fit(text, room)}\n${lastLine}`;
}

export function fit(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text;
  // Not between the halves of a character.
  return `${text.slice(0, Math.max(0, lengthMax - 1)).replace(/[\uD800-\uDBFF]$/, "")}…`;
}
