/**
 * Small conversations that run on this computer's loopback and on a simulated machine, and must see the same
 * on both.
 */
import type { EventEmitter } from "node:events";
import type dgram from "node:dgram";
import type dns from "node:dns";
import type http from "node:http";
import type https from "node:https";
import type net from "node:net";
import type tls from "node:tls";
import { inspect } from "node:util";

export const TIMERS = [
  "setTimeout",
  "setInterval",
  "setImmediate",
  "clearTimeout",
  "clearInterval",
  "clearImmediate",
] as const;

type TimerName = (typeof TIMERS)[number];

/** What a conversation works with: the modules of Node, or those of a simulated machine. */
export interface Place {
  readonly net: typeof net;
  readonly http: typeof http;
  readonly https: typeof https;
  readonly tls: typeof tls;
  readonly dgram: typeof dgram;
  readonly dns: typeof dns;
  readonly timers: Pick<typeof globalThis, TimerName>;
  /**
   * Notes what one side sees. Sides are compared each for itself: nobody promises which of two hears
   * something first.
   */
  readonly note: (side: string, what: string, ...details: readonly unknown[]) => void;
  /** Notes all events of these names. */
  readonly watch: <T extends EventEmitter>(side: string, emitter: T, events: string) => T;
}

/** @returns when nothing more is to come */
export type Conversation = (place: Place) => Promise<unknown>;

export type Notes = Record<string, string[]>;

export function createNotes(): Pick<Place, "note" | "watch"> & { readonly notes: Notes } {
  const notes: Notes = {};
  function note(side: string, what: string, ...details: readonly unknown[]): void {
    const seen = (notes[side] ??= []);
    const text = [what, ...details.map(describe)].join(" ");
    const last = seen.at(-1);
    // Nobody promises where bytes are cut.
    if (what === "data" && last?.startsWith("data ") === true) seen[seen.length - 1] = last + text.slice(5);
    else seen.push(text);
  }
  return {
    notes,
    note,
    watch(side, emitter, events) {
      for (const event of events.split(" ")) emitter.on(event, (...args) => note(side, event, ...args));
      return emitter;
    },
  };
}

/** Ports are others each time. */
function describe(detail: unknown): string {
  if (detail instanceof Error) {
    const { name, message, ...parts } = detail as Error & Record<string, unknown>;
    return describe(inspect({ name, message, ...parts }, { breakLength: Infinity, depth: 1 }));
  }
  if (Buffer.isBuffer(detail)) return describe(detail.toString("latin1"));
  if (typeof detail === "object" && detail !== null && Object.getPrototypeOf(detail) !== Object.prototype) {
    return detail.constructor?.name ?? "";
  }
  const text = typeof detail === "string" ? detail : inspect(detail, { breakLength: Infinity });
  return text.replaceAll(/\b\d{5}\b/g, "PORT").replaceAll(/\w{3}, \d\d \w{3} \d{4} [\d:]{8} GMT/g, "DATE");
}
