/** `process.emitWarning` for one program instance, and the default listener that prints warnings. */
import type { ProgramProcess } from "./program-process.ts";

interface Warning extends Error {
  code?: string;
  detail?: string;
}

interface WarningOptions {
  readonly type?: string | undefined;
  readonly code?: string | undefined;
  readonly detail?: string;
  readonly ctor?: object | undefined;
}

const textOf = ({ name, message }: Error): string => `${name}: ${message}`;
const DEPRECATION = "DeprecationWarning";

/**
 * Parses the arguments after the warning, which are either an options object or the optional `type`, `code`
 * and `ctor`.
 */
function optionsOf([type, code, ctor]: readonly unknown[]): WarningOptions {
  if (typeof type === "function") return { ctor: type };
  if (typeof type === "object" && type !== null) return type;
  return (typeof code === "function" ? { type, ctor: code } : { type, code, ctor }) as WarningOptions;
}

/** Node's original `emitWarning`, saved because it is patched while programs run. */
const realEmitWarning = process.emitWarning.bind(process) as (...given: readonly unknown[]) => void;

function isUsual(warning: unknown, given: readonly unknown[]): boolean {
  if (typeof warning !== "string" && !(warning instanceof Error)) return false;
  const [type] = given;
  if (type === null || Array.isArray(type)) return false;
  const options = optionsOf(given);
  return [options.type, options.code].every((each) => each === undefined || typeof each === "string");
}

export function createEmitWarning(own: ProgramProcess) {
  return function emitWarning(given: string | Error, ...rest: readonly unknown[]): void {
    // Let Node throw its own error for invalid arguments.
    if (!isUsual(given, rest)) realEmitWarning(given, ...rest);
    const { type, code, detail, ctor = emitWarning } = optionsOf(rest);
    let warning = given as Warning;
    if (typeof given === "string") {
      warning = Object.assign(new Error(given), { name: type ?? "Warning" });
      if (code !== undefined) warning.code = code;
      if (typeof detail === "string") warning.detail = detail;
      Error.captureStackTrace(warning, ctor as () => void);
    }
    if (warning.name === DEPRECATION) {
      if (own.noDeprecation === true) return;
      if (own.throwDeprecation === true) {
        own.nextTick(() => {
          throw warning;
        });
        return;
      }
    }
    own.nextTick(() => own.emit("warning", warning));
  };
}

/** Creates the default `warning` listener, which prints warnings in Node's format. */
export function createWarningWriter(own: ProgramProcess): (warning: unknown) => void {
  let hasShownHint = false;
  return (warning) => {
    if (!(warning instanceof Error)) return;
    const isDeprecation = warning.name === DEPRECATION;
    if (isDeprecation && own.noDeprecation === true) return;
    const { code, detail } = warning as Warning;
    const isTraced = own.traceProcessWarnings === true || (isDeprecation && own.traceDeprecation === true);
    const message = typeof warning.toString === "function" ? String(warning) : textOf(warning);
    const text = isTraced && warning.stack ? warning.stack : message;
    const parts = [`(node:${own.pid}) ${code ? `[${code}] ` : ""}${text}`];
    if (typeof detail === "string") parts.push(detail);
    if (!isTraced && !hasShownHint) {
      hasShownHint = true;
      const flag = isDeprecation ? "--trace-deprecation" : "--trace-warnings";
      parts.push(`(Use \`node ${flag} ...\` to show where the warning was created)`);
    }
    own.stderr.write(`${parts.join("\n")}\n`);
  };
}
