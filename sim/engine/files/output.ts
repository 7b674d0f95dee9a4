/** All text leaves the process through here, and loses its secrets: files, the terminal, and the messages of tests. */
import { type Plan, PLAN_FORMAT } from "../contract/plan.ts";
import { planText } from "../plan/plan-text.ts";
import { withReferences } from "../plan/secret-references.ts";
import { knownSecrets, mapLeaves } from "../text/secrets.ts";
import { withHostPaths } from "./container.ts";

/** The content policy of a page has the hashes of its script and style. Its payload was hidden before it was packed. */
const FIXED_HTML = /(<style>.*?<\/style>|<script(?: type="text\/plain" id="payload")?>.*?<\/script>)/s;

/** The text without secrets. JSON and markup stay valid, and plans replay as before. */
export function outputText(text: string): string {
  if (!knownSecrets.isUsed) return text;
  const data = jsonIn(text);
  if (data !== undefined) return jsonText(data, text);
  if (!text.startsWith("<")) return knownSecrets.hide(text);
  return text
    .split(FIXED_HTML)
    .map((part, at) => (at % 2 === 1 ? part : knownSecrets.hideKnown(part)))
    .join("");
}

/** The same for a long text in pieces, which may be parts of any syntax. */
export function* outputPieces(pieces: Iterable<string>): Generator<string> {
  for (const piece of pieces) {
    if (!knownSecrets.isUsed) yield piece;
    else yield jsonIn(piece) === undefined ? knownSecrets.hideKnown(piece) : outputText(piece);
  }
}

const guarded = new WeakSet<object>();

/** From now on, whatever anybody writes to the stream goes through {@link outputText} and {@link withHostPaths}. */
export function guardStream(stream: NodeJS.WritableStream): void {
  if (guarded.has(stream)) return;
  guarded.add(stream);
  const write = stream.write.bind(stream) as (chunk: unknown, ...rest: unknown[]) => boolean;
  stream.write = (chunk: string | Uint8Array, ...rest: unknown[]) => {
    if (!knownSecrets.isUsed && typeof chunk !== "string") return write(chunk, ...rest);
    const text = typeof chunk === "string" ? chunk : new TextDecoder().decode(chunk);
    const shown = withHostPaths(outputText(text));
    return write(shown === text ? chunk : shown, ...rest);
  };
}

function jsonIn(text: string): object | undefined {
  try {
    return /^[[{]/.test(text) ? (JSON.parse(text) as object) : undefined;
  } catch {
    return undefined;
  }
}

const isPlan = (data: unknown): data is Plan => (data as Partial<Plan> | null)?.format === PLAN_FORMAT;

function jsonText(data: object, text: string): string {
  const shown = shownData(data);
  if (JSON.stringify(shown) === JSON.stringify(data)) return text;
  if (isPlan(shown)) return planText(shown);
  return JSON.stringify(shown, null, /^.\n( +)/.exec(text)?.[1]) + (text.endsWith("\n") ? "\n" : "");
}

/** The names of fields are our own here, and say nothing about secrets. */
function shownData(data: unknown): unknown {
  if (isPlan(data)) return withReferences(data);
  if (Array.isArray(data)) return data.map(shownData);
  if (typeof data !== "object" || data === null) return mapLeaves(data, (text) => knownSecrets.hide(text));
  return Object.fromEntries(
    Object.entries(data).map(([name, value]) => [knownSecrets.hideKnown(name), shownData(value)]),
  );
}
