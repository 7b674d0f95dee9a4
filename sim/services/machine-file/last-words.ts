/**
 * Finds the reason for a program's exit in its output. The last line is often only a stack frame or a closing
 * brace.
 */
import { stripVTControlCharacters } from "node:util";
import { tryJson } from "../../engine/text/try-json.ts";

/** One write to stdout or stderr. */
export interface Printed {
  readonly stream: string;
  readonly text: string;
  readonly atUs: number;
}

/** Matches the errors of a native addon that is not built for this Node.js. */
export const MISSING_ADDON =
  /bindings file|loading it crashes|No native build|NODE_MODULE_VERSION|Cannot find module '[^']*(?:\.node'|\/build\/(?:Release|Debug)\/)/;

/** An error printed more than this long before the last output is considered unrelated to the exit. */
const RELATED_US = 1_000_000;
const STACK_FRAME = /^\s+at /;
const NAMES_ERROR = /(?:Error|Exception)\b|\b(?:error|fatal)\b|\bERR/;
/** The numeric log level that pino and bunyan use for errors. */
const ERROR_LEVEL = 50;

/**
 * Returns the latest error near the end of the output, or else the latest write to stderr, or else the last
 * line.
 */
export function lastWordsOf(writes: readonly Printed[]): string {
  const lastUs = writes.at(-1)?.atUs ?? 0;
  const recent = writes
    .filter(({ atUs }) => lastUs - atUs <= RELATED_US)
    .map(({ stream, text }) => ({ stream, ...read(stripVTControlCharacters(text)) }))
    .filter(({ message }) => message !== "");
  const chosen =
    recent.findLast(({ hasStack }) => hasStack) ??
    recent.findLast(({ isError }) => isError) ??
    recent.findLast(({ stream }) => stream === "stderr") ??
    recent.at(-1);
  return chosen?.message ?? "";
}

interface Entry {
  readonly message: string;
  readonly isError: boolean;
  readonly hasStack: boolean;
}

function read(text: string): Entry {
  const logged = readJsonLog(text);
  if (logged !== null) return logged;
  const lines = text.split("\n");
  const stackAt = lines.findIndex((line) => STACK_FRAME.test(line));
  const head = stackAt < 0 ? lines : lines.slice(0, stackAt);
  const errorAt = head.findIndex((line) => NAMES_ERROR.test(line));
  const message = oneLine(head.slice(Math.max(0, errorAt)).join(" "));
  return { message, isError: errorAt >= 0, hasStack: stackAt > 0 };
}

/** Parses a JSON log line from pino, bunyan or winston. Returns null for anything else. */
function readJsonLog(text: string): Entry | null {
  if (!text.startsWith("{")) return null;
  const entry = tryJson(text) as Readonly<Record<string, unknown>> | undefined;
  if (entry === undefined) return null;
  const { level, msg, message, err, error, stack } = entry;
  const cause = (err ?? error) as
    { readonly message?: unknown; readonly stack?: unknown } | string | undefined;
  const texts = [msg, message, typeof cause === "string" ? cause : cause?.message];
  const distinct = [...new Set(texts.filter((each) => typeof each === "string" && each !== ""))];
  if (distinct.length === 0) return null;
  return {
    message: oneLine(distinct.join(": ")),
    isError: typeof level === "number" ? level >= ERROR_LEVEL : NAMES_ERROR.test(String(level).toLowerCase()),
    hasStack: typeof (typeof cause === "object" ? cause?.stack : stack) === "string",
  };
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/g, " ").trim();
}
