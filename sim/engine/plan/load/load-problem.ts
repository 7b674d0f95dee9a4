/** The problems of a file, as data. Loaders find them, and {@link renderProblem} formats each as one line. */
import type { Position } from "@phyxius/text";

export type Path = readonly (string | number)[];

export type { Position };

export interface Problem {
  readonly file: string;
  /** Null if the problem is the file itself: it does not exist, is a directory, or is too large. */
  readonly position: Position | null;
  /** The path within the content, such as `network.latency.kind`. Empty for the file as a whole. */
  readonly path: string;
  /** What was expected, what was found, and a suggestion if there is a similar name. */
  readonly message: string;
}

/** A problem with its path in the content, but without its position in the text. */
export interface ContentProblem {
  readonly path: Path;
  /** Whether the key at that path is wrong, or its value. */
  readonly at: "key" | "value";
  readonly message: string;
  /** True if a run would say nothing about the system, because it names something unknown or cannot start. */
  readonly isVoid?: true;
}

/** The content of a text, and its positions. */
export interface Source {
  readonly value: unknown;
  /** The position of a part of the content. If it does not exist, that of the nearest part around it. */
  locate(path: Path, at: "key" | "value"): Position;
}

export type Loaded<T> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly problems: readonly Problem[] };

/** More lines would only push the first ones off the screen. */
const PROBLEMS_SHOWN_MAX = 20;

export function failed(problems: readonly Problem[]): Loaded<never> {
  return { ok: false, problems };
}

/** In the order of the text, so that a reader goes through the file once. */
export function problemsOf(file: string, source: Source, findings: readonly ContentProblem[]): Problem[] {
  const problems: Problem[] = findings
    .slice(0, PROBLEMS_SHOWN_MAX)
    .map(({ path, at, message }) => ({ path, message, position: source.locate(path, at) }))
    .sort((a, b) => a.position.line - b.position.line || a.position.column - b.position.column)
    .map(({ path, message, position }) => ({ file, position, path: pathText(path), message }));
  const hidden = findings.length - problems.length;
  if (hidden > 0) problems.push({ file, position: null, path: "", message: `and ${hidden} more problems` });
  return problems;
}

/** For example `faults[0].lasts`. */
export function pathText(path: Path): string {
  return path.reduce<string>((text, part) => {
    if (typeof part === "number") return `${text}[${part}]`;
    return text === "" ? part : `${text}.${part}`;
  }, "");
}

/**
 * For example `partition.yaml:5:11 network.latency.kind: expected constant or uniform, got "uniforn"; did you
 * mean ...`.
 */
export function renderProblem({ file, position, path, message }: Problem): string {
  const place = position === null ? file : `${file}:${position.line}:${position.column}`;
  return path === "" ? `${place}: ${message}` : `${place} ${path}: ${message}`;
}

/** Formats a value of a file for a message. */
export function shown(value: unknown): string {
  if (value === null || value === undefined) return "nothing";
  if (typeof value === "string")
    return JSON.stringify(value.length > 60 ? `${value.slice(0, 57)}...` : value);
  if (Array.isArray(value)) return value.length === 0 ? "an empty list" : `a list of ${value.length}`;
  return typeof value === "number" || typeof value === "boolean" ? String(value) : "a mapping";
}

/**
 * Returns the loaded value.
 *
 * @throws RangeError with a line for each problem
 */
export function valueOf<T>(loaded: Loaded<T>): T {
  if (!loaded.ok) throw new RangeError(loaded.problems.map(renderProblem).join("\n"));
  return loaded.value;
}
