/** All characters are equally wide in the font of the diagram, so text need not be measured. */
export const CHARACTER = 7.25;

/** Text in the room that it has, cut off where it ends; nothing where even a few characters do not fit. */
export function label(
  context: CanvasRenderingContext2D,
  text: string,
  x: number,
  y: number,
  room: number,
): void {
  const fits = Math.floor(room / CHARACTER);
  if (fits < 4) return;
  context.fillText(text.length <= fits ? text : `${text.slice(0, fits - 1)}…`, x, y + 0.5);
}

/** Text without its middle where it is too long: names often differ only in how they end. */
export function shortened(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text;
  const kept = Math.max(2, lengthMax - 1);
  const end = Math.ceil(kept / 2);
  return `${text.slice(0, kept - end)}…${text.slice(-end)}`;
}

/**
 * A name in lines of at most so many characters: broken behind signs such as hyphens if that does, else anywhere, and
 * shortened if even that takes more lines than there may be.
 */
export function linesOf(text: string, lengthMax: number, linesMax: number): string[] {
  const lines: string[] = [];
  for (const part of text.split(/(?<=[^\p{L}\p{N}])/u)) {
    const longer = (lines.at(-1) ?? "") + part;
    if (lines.length > 0 && longer.length <= lengthMax) lines[lines.length - 1] = longer;
    else lines.push(part);
  }
  if (lines.length <= linesMax && lines.every((line) => line.length <= lengthMax)) return lines;
  return shortened(text, lengthMax * linesMax).match(new RegExp(`.{1,${lengthMax}}`, "gsu")) ?? [];
}

export function dot(context: CanvasRenderingContext2D, x: number, y: number, radius: number): void {
  context.beginPath();
  context.arc(x, y, radius, 0, 2 * Math.PI);
  context.fill();
}
