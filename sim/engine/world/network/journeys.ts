import { type Chooser, site } from "../../kernel/choices.ts";
import type { Cause } from "../../kernel/cause.ts";
import { latencySampler, type LatencySampler } from "./latency.ts";
import type { NetworkOptions } from "./network-settings.ts";

/** Returns the system's name for the kind of message in a frame, or null if the frame cannot be read. */
export type KindOf = (frame: Uint8Array) => string | null;

/**
 * Message delays that depend on more than the link: on the kind of message, and on which machine the setting
 * `near` picks as the closest.
 */
export interface Journeys {
  /** The latency of this kind of message, or null if that of the link applies. */
  sampler(frame: Uint8Array): LatencySampler | null;
  /**
   * Returns the extra delay in microseconds for a message to or from a machine that `near.machines` lists,
   * but that was not chosen as the nearby one.
   */
  extraUs(from: string, to: string, chooser: Chooser, cause: Cause): number;
}

/** Returns null if the plan has no such delays, so that sending a message costs nothing extra. */
export function createJourneys(
  { messages, near, slowLoopback }: NetworkOptions,
  kindOf: KindOf,
  ownKindOf?: KindOf,
): Journeys | null {
  if (messages === undefined && near === undefined) return null;
  const samplers = new Map(
    Object.entries(messages ?? {}).map(([kind, { latency }]) => [kind, latencySampler(latency)]),
  );
  const machines = near?.machines ?? [];
  const isListed = new Set(machines);
  const awayUs = Math.round((near?.awayMs ?? 0) * 1000);
  const nearest = site("net/near");

  return {
    sampler: (frame) =>
      samplers.size === 0
        ? null
        : (samplers.get(ownKindOf?.(frame) ?? "") ?? samplers.get(kindOf(frame) ?? "") ?? null),
    extraUs(from, to, chooser, cause) {
      if (from === to && slowLoopback !== true) return 0;
      // Of the message's two ends, find the one that `near.machines` lists, preferring the receiver. One
      // listed machine is drawn as the nearby one, and messages to or from the others get an extra delay.
      const machine = isListed.has(to) ? to : from;
      if (!isListed.has(machine)) return 0;
      // The random choice of the nearby machine is keyed by `cause`, so it is the same for all messages of
      // one operation.
      const place = Math.floor(chooser.quantile(nearest, cause, 0) * machines.length);
      return machines[place] === machine ? 0 : awayUs;
    },
  };
}
