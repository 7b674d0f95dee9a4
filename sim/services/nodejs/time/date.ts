import type { Replacement } from "../replacement.ts";
import { parseLocal } from "./local-time.ts";
import { momentOf, zoneOf } from "./zone.ts";

/** What dates depend on in an instance. */
interface Present {
  readonly watch: { look(): { readonly wallMs: number } };
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** The class `Date` of one instance: its present is the machine's, and its local time that of the program's environment. */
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
  // So that dates which Node's own code has made are dates here too.
  MachineDate.prototype = Date.prototype as unknown;
  return Object.assign(MachineDate, { now: nowMs, parse, UTC: Date.UTC }) as unknown as DateConstructor;
}

/** All instances share the prototype of dates. Packages that copy or compare values ask whether `value.constructor === Date`. */
export function useDateClass(own: unknown): void {
  // oxlint-disable-next-line no-extend-native -- it is put back after the run
  Date.prototype.constructor = own as DateConstructor;
}

/** Each instance puts its own class there when it has its turn. */
export const dateClassReplacement: Replacement = { install() {}, remove: () => useDateClass(Date) };
