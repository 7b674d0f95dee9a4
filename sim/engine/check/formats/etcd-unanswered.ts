import { countEach, groupBy } from "../../kernel/collections.ts";
import {
  type EtcdChange,
  type EtcdOperation,
  type EtcdRequest,
  type EtcdResponse,
  foundIn,
} from "./etcd-request.ts";

/**
 * Requests without a response are matched to the revisions that no completed request created, but only if
 * there are at most this many of those revisions per request.
 */
const FREE_RATIO_MAX = 2;

/**
 * The limit on the total number of candidate revisions (the `within` lists) over all requests without a
 * response.
 */
const TESTS_MAX = 10_000_000;
const UNREAD = "a value that nobody read";

/**
 * Narrows down the outcome of requests without a response, using the fact that each change creates its own
 * revision. If the request's write was read, the read gives its revision. Otherwise it can only have created
 * a revision that no completed request created. A request that fits no such revision took effect after all
 * completed requests or never, and is dropped.
 *
 * @param changes the changes that watchers observed
 */
export function resolveIndeterminate(
  operations: readonly EtcdOperation[],
  changes: readonly EtcdChange[],
): EtcdOperation[] {
  const seen = findSeen(operations, changes);
  const settled = operations.map((operation) => withSeen(operation, seen));
  const taken = new Set<number>();
  let last = 1;
  for (const { request, response } of settled) {
    const { revision = 0 } = response ?? {};
    last = Math.max(last, revision);
    if (response !== null && hasChanged(request, response)) taken.add(revision);
  }
  if (last - taken.size > FREE_RATIO_MAX * operations.length) return settled;
  const free: number[] = [];
  for (let revision = 2; revision <= last; revision++) if (!taken.has(revision)) free.push(revision);
  if (free.length * settled.length > TESTS_MAX) return settled;
  const changesAt = groupBy(changes, ({ revision }) => revision);
  const read = findRead(operations);
  return settled.flatMap((operation) => {
    const { request, response } = operation;
    if (response !== null || hasLeases(request)) return operation;
    const within = free.filter((revision) => mayHaveMade(request, changesAt.get(revision)));
    return within.length === 0 ? [] : { ...operation, request: { ...withoutUnread(request, read), within } };
  });
}

/** Whether a request contains all the changes that watchers observed at a revision. */
function mayHaveMade({ then, else: otherwise = [] }: EtcdRequest, changes: readonly EtcdChange[] = []) {
  const parts = [...then, ...otherwise];
  return changes.every((change) =>
    parts.some(({ f, key, value }) => f === change.f && key === change.key && value === change.value),
  );
}

/**
 * Replaces values that were never read with a placeholder. This makes requests identical, which shrinks the
 * search.
 */
function withoutUnread({ then, ...request }: EtcdRequest, read: ReadonlySet<string>): EtcdRequest {
  const parts = then.map((part) =>
    part.f === "put" && !read.has(nameOf(part.key, part.value)) ? { ...part, value: UNREAD } : part,
  );
  return { ...request, then: parts };
}

function findRead(operations: readonly EtcdOperation[]): ReadonlySet<string> {
  const found = operations.flatMap(({ response }) => foundIn(response));
  return new Set(found.map(([key, value]) => nameOf(key, value)));
}

/** Whether the request grants or revokes a lease, which can happen without a new revision. */
function hasLeases({ then }: EtcdRequest): boolean {
  return then.some(({ f }) => f === "grant" || f === "revoke");
}

interface Seen {
  readonly revision: number;
  readonly returnUs: number;
}

/**
 * Maps each key-value pair to its first observation. Only pairs written exactly once are included, since they
 * identify their writer.
 */
function findSeen(
  operations: readonly EtcdOperation[],
  changes: readonly EtcdChange[],
): ReadonlyMap<string, Seen> {
  const parts = operations.flatMap(({ request }) => [...request.then, ...(request.else ?? [])]);
  const writeCounts = countEach(
    parts.flatMap(({ key, value }) => (value === undefined ? [] : [nameOf(key, value)])),
  );
  const seen = new Map<string, Seen>();
  for (const { key, value, revision } of changes) {
    const name = nameOf(key, value);
    if (writeCounts.get(name) === 1) seen.set(name, { revision, returnUs: Number.POSITIVE_INFINITY });
  }
  for (const { response, returnUs } of operations) {
    for (const [key, value, revision] of foundIn(response)) {
      // A keys-only read returns empty values, whatever was written.
      if (value === "") continue;
      const name = nameOf(key, value);
      const known = seen.get(name);
      if (writeCounts.get(name) !== 1 || (known !== undefined && known.returnUs <= returnUs)) continue;
      seen.set(name, { revision, returnUs });
    }
  }
  return seen;
}

function nameOf(key: string, value: string | undefined): string {
  return JSON.stringify([key, value]);
}

/**
 * If another operation saw the write of a request without a response, the request is treated as completed by
 * that time.
 */
function withSeen(operation: EtcdOperation, seen: ReadonlyMap<string, Seen>): EtcdOperation {
  if (operation.response !== null) return operation;
  for (const { key, value } of operation.request.then) {
    const found = seen.get(nameOf(key, value));
    if (found === undefined || found.returnUs < operation.callUs) continue;
    const { revision, returnUs } = found;
    const isEnded = returnUs < Number.POSITIVE_INFINITY;
    return { ...operation, response: { revision }, result: isEnded ? "ok" : "indeterminate", returnUs };
  }
  return operation;
}

/** Whether a completed request certainly created a revision. */
function hasChanged({ then, else: otherwise = [] }: EtcdRequest, { results, isElse }: EtcdResponse): boolean {
  const done = isElse === true ? otherwise : then;
  return done.some(({ f }, place) => f === "put" || (f === "delete" && (results?.[place] ?? 0) !== 0));
}
