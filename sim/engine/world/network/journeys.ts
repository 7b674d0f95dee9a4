import type { Chooser } from "../../kernel/choices.ts";
import { site } from "../../kernel/choices.ts";
import type { Cause } from "../../kernel/cause.ts";
import { latencySampler, type LatencySampler } from "./latency.ts";
import type { NetworkOptions } from "./network-settings.ts";

/** Returns the system's name for the kind of message in a frame, or null if the frame cannot be read. */
export type KindOf = (frame: Uint8Array) => string | null;

/**
 * Message delays that depend on more than the link: on the kind of message, and on which machine the setting `near` picks as the
 * closest.
 */
export interface Journeys {
  /** The latency of this kind of message, or null if that of the link applies. */
  sampler(frame: Uint8Array): LatencySampler | null;
  /** By how many microseconds the message is delayed because neither end is near. */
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
      // Take the receiver if `near.machines` lists it, or else the sender. The message is delayed unless that machine is the near
      // one.
      const machine = isListed.has(to) ? to : from;
      if (!isListed.has(machine)) return 0;
      // The near machine is drawn once per cause, so it is the same for all messages of an operation.
      const place = Math.floor(chooser.quantile(nearest, cause, 0) * machines.length);
      return machines[place] === machine ? 0 : awayUs;
    },
  };
}
