/** What a survey knows of an operation, and how operations relate. */
import type { PlanOperation } from "../../engine/contract/plan.ts";
import { referencesIn, type RequestChoice, type RequestSource } from "../workloads/request-source.ts";
import type { Observation } from "./observation.ts";
import type { Profile } from "./orders.ts";
import { lastingIn } from "./settings.ts";

/** A request that the service accepts after the setup and `before`. */
export interface Candidate extends Profile {
  readonly request: PlanOperation;
  readonly choice: RequestChoice;
  readonly before: readonly PlanOperation[];
  readonly seen: Observation;
}

/** An operation, with the first of its requests that was accepted. */
export interface Surveyed extends Candidate {
  readonly source: RequestSource;
  readonly isRead: boolean;
  /** A step of the sign-in, a logout, or a request that is refused. It gets no faults, and follows no trial as a read. */
  readonly isOnlyForRaces: boolean;
  /** It leaves something in a program's memory that later requests show. */
  readonly isRemembered: boolean;
  readonly settleMs: number;
}

export const referencesOf = ({ input }: PlanOperation): string[] => referencesIn(input);

/** It changes something, and all searches may send it. */
export const isPlainWrite = (of: Pick<Surveyed, "isRead" | "isOnlyForRaces">): boolean =>
  !of.isRead && !of.isOnlyForRaces;

/** It works right after the setup, and all searches may send it. */
export const isPlainRead = ({ isRead, isOnlyForRaces, before }: Surveyed): boolean =>
  isRead && !isOnlyForRaces && before.length === 0;

/** The requests that are tried before one that is refused. */
const ENABLERS_MAX = 8;

/** The writes that are tried before a request, first those that name the same resources. */
export function enablersFor<T extends Pick<Surveyed, "request" | "isRead" | "isOnlyForRaces">>(
  input: PlanOperation["input"],
  operations: readonly T[],
): T[] {
  const named = referencesIn(input);
  const isRelated = ({ request }: T): number =>
    Number(referencesOf(request).some((id) => named.includes(id)));
  return operations
    .filter(isPlainWrite)
    .toSorted((a, b) => isRelated(b) - isRelated(a))
    .slice(0, ENABLERS_MAX);
}

/** What reads store too, such as a session or a count of requests, says nothing of a request. */
export function storesMoreThan(
  reads: readonly Pick<Observation, "effects">[],
  { effects }: Pick<Observation, "effects">,
  isIgnored: (table: string) => boolean,
): boolean {
  const usual = new Set(reads.flatMap((read) => read.effects.map(({ table }) => table)));
  return lastingIn(effects, isIgnored).some(({ table }) => !usual.has(table));
}

/** A write that changes stored state or a program's memory. */
export const hasEffect = ({ isRead, writes, isRemembered }: Surveyed): boolean =>
  !isRead && (writes.size > 0 || isRemembered);
