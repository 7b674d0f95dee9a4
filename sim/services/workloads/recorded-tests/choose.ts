/**
 * Chooses which requests of a test suite to replay, and which of the replayed requests to search for bugs.
 */
import { groupBy } from "../../../engine/kernel/collections.ts";
import { LOAD_STATE, type Repeat, type RequestSource, type TrialRequest } from "../request-source.ts";
import type { TestRequest } from "./suite.ts";
import { inputWithField, requestIdIn } from "./varied-request.ts";

/** The result of replaying a request against the stored state that it was recorded in. */
export type Replayed =
  /**
   * `kind` is equal for requests with the same route and status that make the same calls from the same lines.
   */
  | { readonly kind: string; readonly hasEffects: boolean }
  /** Why the request is left out of the search. */
  | { readonly cause: string; readonly detail: string };

/** Replay results by request id. */
export type Replays = ReadonlyMap<string, Replayed>;

/** The most requests to replay for each combination of route and status. */
export const REPLAYS_MAX = { write: 40, read: 3 };
/**
 * A write is paired with at most 4 later writes from its test, and followed by at most 2 of that test's
 * reads.
 */
const [PARTNERS_MAX, READS_MAX] = [4, 2];
/** The most sample pairs to try for two request kinds, looking for a state that accepts both requests. */
const SAMPLES_MAX = 3;

const testsOf = (requests: readonly TestRequest[]): TestRequest[][] => [
  ...groupBy(requests, ({ test }) => test).values(),
];

/**
 * Picks the requests to replay. Prefers each test's last requests, since its first ones are usually shared
 * setup.
 */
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

/** Builds a planned request that holds only the recorded request's id, so that plans contain no test data. */
export const trialRequestOf = (f: string, id = f): TrialRequest => ({ f, key: "k1", input: id });
export const stateBefore = (id: string): TrialRequest => trialRequestOf(LOAD_STATE, id);

/**
 * Picks one request of each kind, reads first. A rejected request is included if it stores something, as a
 * failed login may.
 */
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

/**
 * Finds the accepted writes that repeat an earlier kind of write. Identical requests in the same state count
 * only once.
 */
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
  /**
   * Returns a request's operation. A rejected request uses an accepted one on its route, since it may succeed
   * if sent first.
   */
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

/**
 * Joins the headers for comparing requests. Omits `Host`, because supertest opens a new port for each
 * request.
 */
const sentHeaders = ({ headers }: TestRequest): string => headers.filter(([name]) => name !== "host").join();
