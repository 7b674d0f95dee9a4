import type { Replacement } from "../replacement.ts";
import { parseLocal } from "./local-time.ts";
import { momentOf, zoneOf } from "./zone.ts";

interface Present {
  readonly watch: { look(): { readonly wallMs: number } };
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** Creates a program's `Date` class, which reads the simulated clock and uses the program's `TZ` variable. */
export function createDate(instance: Present): DateConstructor {
  const nowMs = (): number => Math.floor(instance.watch.look().wallMs);
  const zone = (): string => zoneOf(instance.env["TZ"]);
  const parse = (text: unknown): number => parseLocal(String(text), zone());

  function timeOf(args: readonly unknown[]): unknown {
    if (args.length === 0) return nowMs();
    if (args.length > 1) return momentOf(zone(), Reflect.apply(Date.UTC, Date, args) as number);
    const [first] = args;
    return typeof first === "string" ? parse(first) : first;
  }

  function MachineDate(this: unknown, ...args: readonly unknown[]): unknown {
    if (new.target === undefined) return new Date(nowMs()).toString();
    const target = new.target === MachineDate ? Date : new.target;
    return Reflect.construct(Date, [timeOf(args)], target) as Date;
  }
  // Share the prototype, so that dates created by Node's own code pass `instanceof Date`.
  MachineDate.prototype = Date.prototype as unknown;
  return Object.assign(MachineDate, { now: nowMs, parse, UTC: Date.UTC }) as unknown as DateConstructor;
}

/**
 * Points the shared `Date.prototype.constructor` at a program's own `Date`, because packages test
 * `value.constructor === Date`.
 */
export function useDateClass(own: unknown): void {
  // oxlint-disable-next-line no-extend-native -- it is put back after the run
  Date.prototype.constructor = own as DateConstructor;
}

/**
 * Restores `Date.prototype.constructor` after a run. Each program sets it to its own class whenever it runs.
 */
export const dateClassReplacement: Replacement = { install() {}, remove: () => useDateClass(Date) };
