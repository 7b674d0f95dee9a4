/**
 * Records which operations and checks the runs of services have really exercised. Verdicts report this, and
 * fail if it is empty.
 */
import { compareTexts, groupBy, sumOf } from "../kernel/collections.ts";

export const TESTED_LISTS = {
  operations: "All operations that clients may call. For existing tests, the kinds of their requests.",
  worked: "The operations that succeeded at least once.",
  writes: "The operations that should change something. Generated ones count once for each route.",
  refused: "The operations that returned a result although the service had refused their request.",
  successes:
    "Which of read, sign-up and write succeeded. A health check is none of them, and signing in is a read.",
  backendWrites: "The kinds of writes that external services answered.",
  backendAccepted: "The kinds of writes that external services accepted at least once.",
  bugKinds: "The kinds of bugs that checks looked for.",
  invariants: "The user's own invariants that were checked.",
} as const;

/**
 * The sorted lists of names that `TESTED_LISTS` describes. For several runs, each list is the union of
 * theirs.
 */
export type Tested = Readonly<Record<keyof typeof TESTED_LISTS, readonly string[]>> & {
  /**
   * For services with an installed database: whether runs `skipped` the service's first startup, or `tried`
   * that startup with faults or replicas.
   */
  readonly firstStarts?: readonly string[] | undefined;
  /** The kinds of bugs that a backend such as PGlite cannot show. */
  readonly hiddenKinds?: readonly string[] | undefined;
};

/** Explains why a run exercised no real work of the service, although some requests may have succeeded. */
export interface Blocked {
  readonly reason: "no-write" | "no-sign-up" | "only-health";
  readonly title: string;
  /** The responses that the service gave, and advice on what to do. */
  readonly cause: string;
}

/** Limits each list, because request names may contain ids and so be unbounded in number. */
const NAMES_MAX = 2000;

export const sortedNames = (names: Iterable<string>): string[] =>
  [...new Set(names)].sort().slice(0, NAMES_MAX);

export function mergeTested(a: Tested | undefined, b: Tested | undefined): Tested | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const lists = Object.keys(TESTED_LISTS) as (keyof typeof TESTED_LISTS)[];
  const merged = Object.fromEntries(lists.map((list) => [list, sortedNames([...a[list], ...b[list]])]));
  const firstStarts = sortedNames([...(a.firstStarts ?? []), ...(b.firstStarts ?? [])]);
  const hiddenKinds = sortedNames([...(a.hiddenKinds ?? []), ...(b.hiddenKinds ?? [])]);
  return {
    ...(merged as Record<keyof typeof TESTED_LISTS, string[]>),
    ...(firstStarts.length > 0 && { firstStarts }),
    ...(hiddenKinds.length > 0 && { hiddenKinds }),
  };
}

/**
 * Whether `reason`, which explains why one run tested nothing (see `Blocked`), also holds for all the runs
 * summarized in `tested`.
 */
export function isBlocked(reason: string, tested: Tested | undefined): boolean {
  if (tested === undefined) return false;
  if (reason === "no-write") return !tested.successes.includes("write");
  if (reason === "no-sign-up") return tested.successes.every((each) => each === "read");
  return reason === "only-health" && tested.successes.length === 0;
}

/** The results of one kind of client request. */
export interface Route {
  /** The request's name, such as `POST /orders`. */
  readonly request: string;
  readonly hasWorked: boolean;
  /** The error responses to the request, grouped by status. Empty if it ever succeeded, or was never sent. */
  readonly refusals: readonly Refusal[];
}

export interface Refusal {
  readonly status: string;
  readonly count: number;
  /** One of the responses: the first in sort order, so that the choice is deterministic. */
  readonly example: string;
}

/** Adds up the entries of each request. The result does not depend on their order. */
export function mergeRoutes(routes: readonly Route[]): Route[] {
  const byRequest = groupBy(routes, ({ request }) => request);
  return sortedNames(byRequest.keys()).map((request) => {
    const own = byRequest.get(request) ?? [];
    const hasWorked = own.some((route) => route.hasWorked);
    const byStatus = groupBy(
      hasWorked ? [] : own.flatMap(({ refusals }) => refusals),
      ({ status }) => status,
    );
    const refusals = [...byStatus].map(([status, all]) => ({
      status,
      count: sumOf(all, ({ count }) => count),
      example: all.map(({ example }) => example).sort()[0] as string,
    }));
    return { request, hasWorked, refusals: refusals.sort((a, b) => compareTexts(a.status, b.status)) };
  });
}
