import type { Exchange, Memory } from "../../engine/contract/memory.ts";

/**
 * Names one step of a run whose order can be chosen: a client calls, something arrives, or the machine of the plan's crash goes
 * down. What arrives is named by the step that sent it.
 */
export type StepName = `call ${string}` | "crash" | `sent ${number} ${number}`;

export const callOf = (operation: string): StepName => `call ${operation}`;

/** @param place of the step that sent it @param index among all that this step sent */
export const arrivalOf = (place: number, index: number): StepName => `sent ${place} ${index}`;

/** What a step sets off: a message, the reset of a connection, or work of the machine's own disk. */
export interface Sent {
  readonly kind: "message" | "reset" | "disk";
  readonly to: string;
  /** The bytes of a message. Null for a packet of a connection, whose bytes are not seen. */
  readonly content: string | null;
  /** Null if the system does not say. */
  readonly exchange: Exchange | null;
}

/** What a step did in a run. It changes one machine. */
export interface OrderStep {
  readonly name: StepName;
  /** False if something else happened at its time, for example because a machine was busy. */
  readonly isMade: boolean;
  readonly sent: readonly Sent[];
  /** The answers to clients, by operation. */
  readonly answers: ReadonlyMap<string, string>;
  /** Of the machine afterwards. Null if it does not tell, or is down. */
  readonly memory: Memory | null;
}

/** The operations and the crash whose order is searched. */
export interface Scope {
  readonly machines: readonly string[];
  readonly calls: readonly Call[];
  readonly crashing: string | null;
  /** How many operations may be under way at a time. */
  readonly atOnce: number;
  /** Leaves out only orders that no machine and no client can tell from another one. */
  readonly isExact: boolean;
}

export interface Call {
  readonly id: string;
  /** The client calls this machine, or the next one while this is down. */
  readonly machine: string;
  /** Equal for calls that ask for the same. */
  readonly content: string;
}
