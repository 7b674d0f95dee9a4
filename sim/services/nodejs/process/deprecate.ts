import { deprecate as realDeprecate } from "node:util";
import type { ProgramInstance } from "../program-instance.ts";

type Work = (this: unknown, ...args: readonly unknown[]) => unknown;

/**
 * `util.deprecate` for one program instance. Node's version warns once per code and real process, which many
 * instances share.
 */
export function createDeprecate(instance: ProgramInstance): typeof realDeprecate {
  const warnedCodes = new Set<string>();

  function deprecate(work: Work, text: string, code?: string): Work {
    // Let Node throw its own error for an invalid `code`.
    if (code !== undefined && typeof code !== "string") realDeprecate(work, text, code);
    let hasWarned = false;
    function deprecated(this: unknown, ...args: readonly unknown[]): unknown {
      if (!hasWarned && (code === undefined || !warnedCodes.has(code))) {
        if (code !== undefined) warnedCodes.add(code);
        instance.warn(text, { type: "DeprecationWarning", code, ctor: deprecated });
      }
      hasWarned = true;
      return new.target === undefined
        ? Reflect.apply(work, this, args)
        : Reflect.construct(work, args, new.target);
    }
    Object.setPrototypeOf(deprecated, work);
    if (work.prototype !== undefined) deprecated.prototype = work.prototype as unknown;
    return deprecated;
  }
  return deprecate as typeof realDeprecate;
}
