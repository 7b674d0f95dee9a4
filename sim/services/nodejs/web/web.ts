/**
 * `fetch` and its related classes. Node implements them with undici, whose connections and timers are
 * process-wide, so each program evaluates its own copy of undici on first use.
 */
import { compileFunction } from "node:vm";
import { nodeSources } from "../internals.ts";
import { UnsimulatedError } from "../unsimulated-error.ts";

export const WEB_CLASSES = [
  "Headers",
  "Request",
  "Response",
  "FormData",
  "WebSocket",
  "EventSource",
  "CloseEvent",
] as const;

export type WebClass = (typeof WEB_CLASSES)[number];

export type Web = Readonly<Record<WebClass | "fetch", unknown>>;

/** The globals that undici gets from the simulated program. All others are shared. */
const NAMES = [
  "process",
  "globalThis",
  "global",
  "setTimeout",
  "setInterval",
  "setImmediate",
  "clearTimeout",
  "clearInterval",
  "clearImmediate",
  "Date",
  "Math",
  "performance",
  "AbortSignal",
  "WeakRef",
  "FinalizationRegistry",
  "WebAssembly",
  "console",
] as const;

export type WebGlobals = Readonly<Record<(typeof NAMES)[number], unknown>>;

type Body = (exports: object, require: unknown, module: object, ...globals: readonly unknown[]) => void;

const SOURCE = "internal/deps/undici/undici";
let compiled: Body | null = null;

function compile(): Body {
  const text = nodeSources()[SOURCE];
  if (text === undefined) throw new UnsimulatedError(`fetch of Node ${process.version}`, "use node:http");
  return compileFunction(text, ["exports", "require", "module", ...NAMES], {
    filename: `node:${SOURCE}`,
  }) as Body;
}

export function createWeb(require: unknown, globals: WebGlobals): Web {
  compiled ??= compile();
  const module = { exports: {} };
  compiled(module.exports, require, module, ...NAMES.map((name) => globals[name]));
  return module.exports as Web;
}
