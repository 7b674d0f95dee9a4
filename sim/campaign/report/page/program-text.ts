/** What the journal has of a program: what it writes, and how it ends. */

interface ProgramNote {
  readonly type?: unknown;
  readonly text?: unknown;
  readonly code?: unknown;
  readonly signal?: unknown;
}

/** Many programs colour what they write, even if they write to no terminal. */
const COLOUR = new RegExp(`${String.fromCodePoint(0x1b)}\\[[\\d;]*m`, "g");

/** Null for what no program has done. */
export function programText({ type, text, code, signal }: ProgramNote): string | null {
  if (type === "stdout" || type === "stderr") return `prints: ${String(text).replaceAll(COLOUR, "")}`;
  if (type !== "ended") return null;
  if (typeof signal === "string") return `ends by ${signal}`;
  return typeof code === "number" ? `ends with code ${code}` : null;
}

export function scalarText(value: unknown): string {
  return typeof value === "string" && /^[^\s="{}[\],]+$/.test(value)
    ? value
    : (JSON.stringify(value) ?? "nothing");
}
