import { groupBy } from "../../kernel/collections.ts";
import {
  type EtcdCondition,
  type EtcdRead,
  type EtcdRequest,
  type EtcdResponse,
  type EtcdResult,
  type EtcdPart,
  foundIn,
  isEtcdRead,
  requestOf,
} from "../formats/etcd-request.ts";
import type { Data } from "../formats/recorded-history.ts";
import { type Call, callOf, canonicalText } from "./call.ts";
import { defineModel, type Model } from "./model.ts";

interface Entry {
  readonly value: string;
  /**
   * The store's revision at the key's last write. The field `version` counts the writes since the key was
   * created.
   */
  readonly revision: number;
  readonly version: number;
  readonly lease: string | undefined;
}

interface State {
  /** The store's revision, which each modifying request increments. */
  readonly revision: number;
  readonly entries: ReadonlyMap<string, Entry>;
  readonly leases: ReadonlySet<string>;
  /** The entries of the previous revision, from the step that ends that revision until `withMisread`. */
  readonly previous?: State["entries"] | undefined;
  /** A request for a past revision that some response contradicts, as JSON, and its correct results. */
  readonly misread?: { readonly request: string; readonly results: readonly EtcdResult[] } | undefined;
}

/**
 * Models all keys of etcd as one object, because every response carries the store's revision, and
 * transactions span keys.
 */
export const etcd: Model = defineModel<State>({
  name: "etcd",
  summary: "The keys, revisions and leases of etcd.",
  names: { get: "get", put: "put", delete: "delete", txn: "txn", grant: "grant", revoke: "revoke" },
  queries: ["get"],
  initial: () => ({ revision: 1, entries: new Map(), leases: new Set() }),
  prepare(operation, f) {
    const request = requestOf(operation);
    const call = callOf(operation, isEtcdRead(request) ? "get" : f);
    // A request without a response may still have an output: a revision inferred from other operations.
    return { ...call, input: request as unknown as Data, isAnswered: operation.output !== null };
  },
  step(state, { input, output, isAnswered }) {
    const request = input as unknown as EtcdRequest;
    const { after, results, isElse } = apply(state, request);
    if (!isAnswered) return request.within?.includes(after.revision) === false ? undefined : after;
    const response = output as unknown as EtcdResponse;
    if (response.revision !== undefined && response.revision !== after.revision) return undefined;
    const { at = state.revision } = request;
    if (at > state.revision) return undefined;
    if (response.results === undefined) return after;
    if (at < state.revision) {
      const { misread } = state;
      if (misread === undefined || misread.request !== canonicalText(input)) return after;
      return agree(response.results, misread.results) ? after : undefined;
    }
    return agree(response.results, results) && (response.isElse === true) === isElse ? after : undefined;
  },
  condense(calls) {
    const usesVersions = calls.some(
      ({ input, output }) =>
        (input as unknown as EtcdRequest).if?.some(({ version }) => version !== undefined) === true ||
        foundIn(output as unknown as EtcdResponse | null).some((entry) => entry[3] !== undefined),
    );
    const readsAt = groupBy(calls, ({ input }) => (input as unknown as EtcdRequest).at);
    return (state) => withMisread(usesVersions ? state : withoutVersions(state), readsAt);
  },
  identify({ revision, entries, leases, misread }) {
    const shown = [...entries]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, { value, lease = "", ...entry }]) => {
        const held = lease === "" ? "" : ` by lease ${lease}`;
        const version = entry.version === 0 ? "" : `, version ${entry.version}`;
        return `${key} = ${JSON.stringify(value)} (${entry.revision}${version}${held})`;
      });
    const held = leases.size === 0 ? "" : `, leases ${[...leases].sort().join(" ")}`;
    const past =
      misread === undefined
        ? ""
        : `, where ${misread.request} must return ${JSON.stringify(misread.results)}`;
    return `revision ${revision}: ${shown.join(", ") || "nothing"}${held}${past}`;
  },
});

/**
 * Checks all reads of the revision that has just ended, so that states need no snapshots, and orders that
 * satisfy those reads still merge. A wrong read is recorded in the state, and `step` rejects it when the
 * search reaches it, so that the violation names the read and not a write. One wrong read is enough to rule
 * out an order.
 */
function withMisread(
  { previous, ...state }: State,
  readsAt: ReadonlyMap<number | undefined, readonly Call[]>,
): State {
  if (previous === undefined || state.misread !== undefined) return state;
  for (const { input, output } of readsAt.get(state.revision - 1) ?? []) {
    const returned = (output as unknown as EtcdResponse | null)?.results;
    if (returned === undefined) continue;
    const results = (input as unknown as EtcdRequest).then.map((part) => find(previous, part));
    if (!agree(returned, results)) return { ...state, misread: { request: canonicalText(input), results } };
  }
  return state;
}

/** Whether the results of a response are the correct ones, in every field that the report has. */
function agree(returned: readonly EtcdResult[], correct: readonly EtcdResult[]): boolean {
  return (
    returned.length === correct.length &&
    returned.every((result, place) => {
      const other = correct[place] as EtcdResult;
      if (typeof result === "number" || typeof other === "number") return result === other;
      const { found, count = other.count } = result;
      return (
        count === other.count &&
        found.length === other.found.length &&
        found.every((entry, index) => entry.every((field, at) => field === other.found[index]?.[at]))
      );
    })
  );
}

/** Erases the versions of keys, which merges states when no request or response mentions a version. */
function withoutVersions(state: State): State {
  const entries = new Map([...state.entries].map(([key, entry]) => [key, { ...entry, version: 0 }]));
  return { ...state, entries };
}

function apply(state: State, { if: conditions = [], then, else: otherwise = [] }: EtcdRequest) {
  const isElse = !conditions.every((condition) => isMet(state, condition));
  const entries = new Map(state.entries);
  const leases = new Set(state.leases);
  const next = state.revision + 1;
  let hasChanged = false;

  function remove(key: string): number {
    const isThere = entries.delete(key);
    hasChanged ||= isThere;
    return Number(isThere);
  }

  function perform(part: EtcdPart): EtcdResult {
    const { f, key, value = "", lease } = part;
    if (f === "get") return find(entries, part);
    if (f === "delete") return remove(key);
    if (f === "grant") leases.add(key);
    else if (f === "revoke") {
      leases.delete(key);
      for (const [name, entry] of entries) if (entry.lease === key) remove(name);
    } else if (lease === undefined || leases.has(lease)) {
      entries.set(key, { value, lease, revision: next, version: (entries.get(key)?.version ?? 0) + 1 });
      hasChanged = true;
    }
    return 0;
  }

  const results = (isElse ? otherwise : then).map(perform);
  const after: State = {
    revision: hasChanged ? next : state.revision,
    entries,
    leases,
    previous: hasChanged ? state.entries : undefined,
    misread: state.misread,
  };
  return { after, results, isElse };
}

function isMet({ entries }: State, { key, revision, version }: EtcdCondition): boolean {
  const entry = entries.get(key);
  return version === undefined ? (entry?.revision ?? 0) === revision : entry?.version === version;
}

/** Reads a single key, or the range [key, end). */
function find(entries: State["entries"], { key, end, limit, isKeysOnly }: EtcdPart): EtcdRead {
  const keys =
    end === undefined
      ? [key].filter((each) => entries.has(each))
      : [...entries.keys()].filter((each) => each >= key && each < end).sort();
  const found = keys.slice(0, limit).map((each) => {
    const { value, revision, version } = entries.get(each) as Entry;
    const entry = [each, isKeysOnly === true ? "" : value, revision] as const;
    return version === 0 ? entry : ([...entry, version] as const);
  });
  return { found, count: keys.length };
}
