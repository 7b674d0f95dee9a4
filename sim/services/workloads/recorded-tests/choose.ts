/** Chooses which requests of a suite are replayed, and which of those are searched. */
import { groupBy } from "../../../engine/kernel/collections.ts";
import { LOAD_STATE, type Repeat, type RequestSource, type TrialRequest } from "../request-source.ts";
import type { TestRequest } from "./suite.ts";
import { inputWithField, requestIdIn } from "./varied-request.ts";

/** How a request has fared in its own state. */
export type Replayed =
  /** `kind` is equal for requests with the same route and status that make the same calls from the same lines. */
  | { readonly kind: string; readonly hasEffects: boolean }
  /** Why it is left out. */
  | { readonly cause: string; readonly detail: string };

/** By the id of the request. */
export type Replays = ReadonlyMap<string, Replayed>;

/** Of one route with one status. */
export const REPLAYS_MAX = { write: 40, read: 3 };
/** The later writes of its test that a write is paired with, and the reads that follow its trials. */
const [PARTNERS_MAX, READS_MAX] = [4, 2];
/** The tests from which two kinds of request are tried, until both are accepted in one state. */
const SAMPLES_MAX = 3;

const testsOf = (requests: readonly TestRequest[]): TestRequest[][] => [
  ...groupBy(requests, ({ test }) => test).values(),
];

/** A test's first requests mostly prepare it, as in many other tests, so its last ones are preferred. */
export function chooseReplays(requests: readonly TestRequest[]): TestRequest[] {
  const ranks = new Map(
    testsOf(requests).flatMap((own) => own.map((each, at) => [each, own.length - at] as const)),
  );
  const rankOf = (request: TestRequest): number => ranks.get(request) ?? 0;
  const chosen = new Set(
    [...groupBy(requests, ({ label, status }) => `${label} ${status}`).values()].flatMap((same) =>
      same
        .toSorted((a, b) => rankOf(a) - rankOf(b))
        .slice(0, REPLAYS_MAX[same[0]?.isRead ? "read" : "write"]),
    ),
  );
  return requests.filter((each) => chosen.has(each));
}

/** Plans name a request, and hold nothing of it. @param f the operation that stands for its kind */
export const trialRequestOf = (f: string, id = f): TrialRequest => ({ f, key: "k1", input: id });
export const stateBefore = (id: string): TrialRequest => trialRequestOf(LOAD_STATE, id);

/** One request of each kind, reads first. A refusal counts if it stores something, as a wrong password may. */
export function distinctOf(requests: readonly TestRequest[], replays: Replays): Map<string, TestRequest> {
  const distinct = new Map<string, TestRequest>();
  for (const request of requests.toSorted((a, b) => Number(b.isRead) - Number(a.isRead))) {
    const replayed = replays.get(request.id);
    if (replayed === undefined || "cause" in replayed || distinct.has(replayed.kind)) continue;
    const isRefusal = request.status >= 400 && request.status < 500 && request.status !== 429;
    if (request.isAccepted || (isRefusal && replayed.hasEffects)) distinct.set(replayed.kind, request);
  }
  return distinct;
}

/** The other accepted writes of each kind. Many tests begin with the same request in the same state, which counts once. */
function repeatsAmong(requests: readonly TestRequest[], replays: Replays): Map<string, Repeat> {
  const byKind = groupBy(requests, ({ id, isRead, isAccepted }) => {
    const replayed = replays.get(id);
    return isRead || !isAccepted || replayed === undefined || "cause" in replayed ? null : replayed.kind;
  });
  const contentOf = (each: TestRequest): string =>
    JSON.stringify([each.state, each.path, each.body, sentHeaders(each)]);
  return new Map(
    [...byKind.values()].flatMap((same) =>
      [...groupBy(same, contentOf).values()]
        .slice(1)
        .map(([{ id }]) => [id, { first: same[0].id, isRead: false }] as const),
    ),
  );
}

export function createSource(requests: readonly TestRequest[], replays: Replays): RequestSource {
  const distinct = distinctOf(requests, replays);
  const accepted = groupBy(
    [...distinct.values()].filter((each) => each.isAccepted),
    ({ label }) => label,
  );
  const tests = testsOf(
    requests.filter(({ id, state }) => typeof state !== "string" && !("cause" in (replays.get(id) ?? {}))),
  );
  const kindOf = ({ id, label, status }: TestRequest): string =>
    (replays.get(id) as { readonly kind: string } | undefined)?.kind ?? `${label} ${status}`;
  /** What was refused after another request may be accepted before it, as the second order of the last seat. */
  const operationOf = (request: TestRequest): string | undefined =>
    ((request.isAccepted ? distinct.get(kindOf(request)) : undefined) ?? accepted.get(request.label)?.[0])
      ?.id;
  const planned = (request: TestRequest): TrialRequest =>
    trialRequestOf(operationOf(request) as string, request.id);
  const known = tests.map((own) => own.filter((each) => operationOf(each) !== undefined));
  const isSame = (a: TestRequest, b: TestRequest): boolean =>
    a.method === b.method && a.path === b.path && a.body === b.body && sentHeaders(a) === sentHeaders(b);

  const pairs = known
    .map((own) => own.filter(({ isRead }) => !isRead))
    .flatMap((writes) =>
      writes.flatMap((a, at) =>
        writes
          .slice(at + 1, at + 1 + PARTNERS_MAX)
          .flatMap((b) => (a.isAccepted && !isSame(a, b) ? [[a, b] as const] : [])),
      ),
    );
  return {
    operations: [...distinct.values()].map(({ id }) => id),
    onlyForRaces: new Map(
      [...distinct.values()].flatMap(({ id, isAccepted, status }) => (isAccepted ? [] : [[id, status]])),
    ),
    repeats: repeatsAmong(requests, replays),
    withField: inputWithField,
    styleCount: 1,
    prepare: () => Promise.resolve(1),
    request: (f, { half, hasKey, recorded }) =>
      half !== undefined || hasKey === true ? null : trialRequestOf(f, recorded),
    checkpointsOf: (id) => [[stateBefore(id)]],
    ofTests: {
      pairs: [...groupBy(pairs, (pair) => pair.map(kindOf).join()).values()].map((same) =>
        same.slice(0, SAMPLES_MAX).map(([a, b]) => [planned(a), planned(b)]),
      ),
      readsAfter(input) {
        const id = requestIdIn(input);
        const own = known.find((each) => each.some((request) => request.id === id)) ?? [];
        const later = own.slice(own.findIndex((request) => request.id === id) + 1);
        return later
          .filter(({ isRead }) => isRead)
          .slice(0, READS_MAX)
          .map(planned);
      },
    },
  };
}

/** supertest opens another port for each request. */
const sentHeaders = ({ headers }: TestRequest): string => headers.filter(([name]) => name !== "host").join();
