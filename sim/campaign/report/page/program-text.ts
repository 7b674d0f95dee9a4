/** A journal entry about a program: a line of its output, or its exit. */

interface ProgramNote {
  readonly type?: unknown;
  readonly text?: unknown;
  readonly code?: unknown;
  readonly signal?: unknown;
}

/** Matches ANSI colour codes, which many programs emit even when they are not writing to a terminal. */
const COLOUR = new RegExp(`${String.fromCodePoint(0x1b)}\\[[\\d;]*m`, "g");

/** Describes a program's output or exit. Returns null for any other journal entry. */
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
