/**
 * Redacts secrets from all text that leaves the process: files, terminal output, and test failure messages.
 */
import { isUtf8 } from "node:buffer";
import { type Plan, PLAN_FORMAT } from "../contract/plan.ts";
import { planText } from "../plan/plan-text.ts";
import { knownSecrets, mapLeaves } from "../text/secrets.ts";
import { tryJsonObject } from "../text/try-json.ts";
import { withHostPaths } from "./container.ts";
import { createCommandEscaper, RUNNER_VARIABLES } from "./log-commands.ts";

/**
 * Matches HTML parts that must not change: the page's CSP has the hashes of its script and style, and its
 * payload is already redacted.
 */
const FIXED_HTML = /(<style>.*?<\/style>|<script(?: type="text\/plain" id="payload")?>.*?<\/script>)/s;

/**
 * Each system's function that replaces the secrets in a plan by references, which `System.revealSecrets`
 * resolves.
 */
export const planRedactors = new Map<string, (plan: Plan) => Plan>();

/** Redacts the secrets in a text. JSON and markup stay valid, and plans replay as before. */
export function outputText(text: string): string {
  if (!knownSecrets.isUsed) return text;
  const data = tryJsonObject(text);
  if (data !== undefined) return jsonText(data, text);
  if (!text.startsWith("<")) return knownSecrets.hide(text);
  return text
    .split(FIXED_HTML)
    .map((part, at) => (at % 2 === 1 ? part : knownSecrets.hideKnown(part)))
    .join("");
}

/** Like `outputText`, for a long text in pieces, which may be incomplete fragments of JSON or markup. */
export function* outputPieces(pieces: Iterable<string>): Generator<string> {
  for (const piece of pieces) {
    if (!knownSecrets.isUsed) yield piece;
    else yield tryJsonObject(piece) === undefined ? knownSecrets.hideKnown(piece) : outputText(piece);
  }
}

type Write = (chunk: unknown, ...rest: unknown[]) => boolean;

const unguarded = new WeakMap<object, Write>();

const shownText = (text: string): string => withHostPaths(outputText(text));

/**
 * Patches a stream so that all later writes go through {@link outputText} and {@link withHostPaths}, and have
 * CI commands escaped.
 */
export function guardStream(stream: NodeJS.WritableStream, env: NodeJS.ProcessEnv): void {
  if (unguarded.has(stream)) return;
  const write = stream.write.bind(stream) as Write;
  unguarded.set(stream, write);
  const escapeCommands = RUNNER_VARIABLES.some((name) => name in env) ? createCommandEscaper() : null;
  stream.write = (chunk: string | Uint8Array, ...rest: unknown[]) => {
    const isText =
      typeof chunk === "string" || knownSecrets.isUsed || (escapeCommands !== null && isUtf8(chunk));
    if (!isText) return write(chunk, ...rest);
    const text = typeof chunk === "string" ? chunk : new TextDecoder().decode(chunk);
    const shown = escapeCommands?.(shownText(text)) ?? shownText(text);
    return write(shown === text ? chunk : shown, ...rest);
  };
}

/** Writes our own commands to the CI runner, such as annotations. The caller has escaped the text in them. */
export function writeLogCommands(stream: NodeJS.WritableStream, commands: string): void {
  (unguarded.get(stream) ?? (stream.write.bind(stream) as Write))(shownText(commands));
}

/**
 * Forwards the output of the user's own command without redaction, because the user may need a token in it,
 * such as a sign-in link.
 */
export function writeUnchanged(stream: NodeJS.WritableStream, bytes: Uint8Array): void {
  (unguarded.get(stream) ?? (stream.write.bind(stream) as Write))(bytes);
}

const isPlan = (data: unknown): data is Plan => (data as Partial<Plan> | null)?.format === PLAN_FORMAT;

function jsonText(data: object, text: string): string {
  const shown = shownData(data);
  if (JSON.stringify(shown) === JSON.stringify(data)) return text;
  if (isPlan(shown)) return planText(shown);
  return JSON.stringify(shown, null, /^.\n( +)/.exec(text)?.[1]) + (text.endsWith("\n") ? "\n" : "");
}

/**
 * Redacts JSON data. Its field names are the simulator's own, so they are not used to guess which values are
 * secret.
 */
function shownData(data: unknown): unknown {
  if (isPlan(data)) return planRedactors.get(data.system)?.(data) ?? data;
  if (Array.isArray(data)) return data.map(shownData);
  if (typeof data !== "object" || data === null) return mapLeaves(data, (text) => knownSecrets.hide(text));
  return Object.fromEntries(
    Object.entries(data).map(([name, value]) => [knownSecrets.hideKnown(name), shownData(value)]),
  );
}
