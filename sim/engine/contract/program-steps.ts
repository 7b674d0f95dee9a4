/** The steps of programs, which faults aim at or wait for. */
import type { FaultEffect } from "../world/faults/aimed.ts";
import type { Plan } from "./plan.ts";

/** The machine from which clients call programs. */
export const CLIENTS = "clients";

export function runsPrograms({ cluster }: Pick<Plan, "cluster">): boolean {
  return cluster.machines.at(-1) === CLIENTS;
}

/** Naming steps takes time, so a run does it only if this is true. */
export function needsSteps({ faults }: Pick<Plan, "faults">): boolean {
  return faults.some(({ kind, when }) => kind === "aimed" || when !== undefined);
}

export interface StepKind {
  /** Such as `shop sends POST /charges`. */
  readonly name: string;
  readonly effects: readonly FaultEffect[];
  /** A request of the clients, or the answer to one. */
  readonly isOfClients?: boolean;
  /** When it has happened, in order. */
  readonly timesUs: number[];
}

/** Where an aimed fault has hit. */
export interface Hit {
  /** Its index in the plan. */
  readonly fault: number;
  readonly target: string;
  /** The machine of the step, or the busiest one if the fault aims at that. */
  readonly machine: string;
  readonly atUs: number;
  /** A fault that waits from `startUs` for the `number`-th such step hits the same one. */
  readonly startUs: number;
  readonly number: number;
}

/** Precedes the name of a request in that of its answer. */
export const ANSWER = "the answer to ";

/** What a node sends when an operation has succeeded. */
export const CLIENT_RESULT = "a result to its client";

/** The feature `with-fault/EFFECT/STEP` counts the runs with such a hit, and `with-fault//STEP` those that had the step. */
export const HIT_FEATURE = "with-fault/";

/** The features of something that should happen in a campaign: see `sim/campaign/search/assertion-tally.ts`. */
export const WATCH = { prefix: "watch/", wanted: ": wanted", happened: ": happened" } as const;

export function watchFeature(kind: string, name: string, hasHappened: boolean): string {
  return `${WATCH.prefix}${kind} ${JSON.stringify(name)}${hasHappened ? WATCH.happened : WATCH.wanted}`;
}
