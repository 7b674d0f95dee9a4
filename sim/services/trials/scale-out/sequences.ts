/** Lists the request sequences that the `scale-out` scenario compares. Listing sends no requests. */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { sumOf } from "../../../engine/kernel/collections.ts";
import { isReplayed, type RequestSource, USUAL_CHOICE } from "../../workloads/request-source.ts";
import { aimedAtLatest } from "../faults/open-trial.ts";
import { idsOf, type ListedPair, listedPair, planned } from "../listed-pair.ts";
import type { Survey } from "../survey.ts";
import {
  enablersFor,
  isPlainRead,
  isPlainWrite,
  createdIdIn,
  requestIn,
  type Surveyed,
} from "../surveyed.ts";
import type { Sequence } from "../plan-format.ts";

export const JOBS = "jobs";

/** How often a request is repeated: enough to exceed a limit of up to ten requests. */
const REPEATS = 11;

type Parts = Partial<Record<"earlier" | "later" | "reads" | "listeners", readonly PlanOperation[]>>;

const deletes = ({ seen }: Surveyed): boolean =>
  sumOf(seen.effects, ({ count, isTemporary }) => (isTemporary === true ? 0 : count)) < 0;

/**
 * Lists the request sequences to test on two instances. Their requests get new ids, since the ids from
 * `Survey` depend on whether races were listed, and a seed must always give the same plan.
 */
export function listSequences(
  { operations, ofTests }: Pick<Survey, "operations" | "ofTests">,
  sources: readonly RequestSource[],
  setup: readonly PlanOperation[],
): ListedPair[] {
  const reads = operations.filter(isPlainRead);
  const readsIn = (before: readonly PlanOperation[]): PlanOperation[] =>
    reads.flatMap((read) => requestIn(read, before));
  const writes = operations.filter(isPlainWrite);
  const keeping = writes.filter((each) => !deletes(each));

  function repeated(of: Surveyed): ListedPair {
    const ofTest = ofTests?.readsAfter(of.request.input as string) ?? [];
    const later = Array.from({ length: of.settleMs > 0 ? 1 : REPEATS }, () => of.request);
    return listedSequence("request", [of], {
      later,
      listeners: sources.flatMap((source) => listenersOf(source, of.before)),
      reads: [
        ...readsIn(of.before),
        ...readsOfCreated(of, reads, setup),
        ...ofTest.map((read, at) => planned(read, `${of.request.id}-read-${at}`)),
      ],
    });
  }

  /**
   * Builds a sequence that sends other writes before the request, to fill an instance's memory, and again
   * after it.
   */
  function amongOthers(of: Surveyed): ListedPair[] {
    const rest = keeping.filter(
      (each) =>
        each.request.f !== of.request.f &&
        each.before.every(isReplayed) &&
        requestIn(each, of.before).length > 0,
    );
    const others = enablersFor(of.request.input, rest);
    if (of.isRead || others.length === 0) return [];
    const withValues = (values: number): PlanOperation[] =>
      others.map(({ source, request, choice }) =>
        planned(
          source.request(request.f, { ...choice, values, before: of.before }) ?? request,
          `${request.id}-values-${values}${suffixOf(of.before)}`,
        ),
      );
    return [listedSequence("request", [of, ...others], { earlier: withValues(1), later: withValues(2) })];
  }

  function beforeJobs(all: readonly Surveyed[]): ListedPair[] {
    // Start from the recorded state before the first of these writes, and then send each later request in the
    // recording once.
    const checkpoint = all[0]?.before.filter(isReplayed) ?? [];
    const replayed = new Set(all.flatMap(({ before }) => before.filter(isReplayed).map(({ f }) => f)));
    const sent = all.flatMap(({ before, request }) =>
      replayed.has(request.f) ? before : [...before, request],
    );
    const earlier = [...new Set(sent)].filter((request) => !checkpoint.includes(request));
    return all.length === 0 ? [] : [listedSequence(JOBS, all, { earlier, reads: readsIn(checkpoint) })];
  }

  // In a recorded test suite, each request has its own state, so requests cannot be combined.
  if (ofTests !== undefined) return writes.map(repeated);
  const others = operations.filter((each) => !isPlainRead(each));
  return [
    ...reads.slice(0, 1).map((of) => listedSequence("request", [of], { reads: readsIn(of.before) })),
    ...others.map(repeated),
    ...others.flatMap(amongOthers),
    ...beforeJobs(keeping),
    ...beforeJobs(writes.filter(deletes)),
  ];
}

/** @param operations the operations involved, starting with the one under test */
export function listedSequence(
  kind: Sequence["kind"],
  operations: readonly Surveyed[],
  { earlier = [], later = [], reads = [], listeners = [] }: Parts,
): ListedPair {
  const [{ request, before: enablers }] = operations as [Surveyed];
  const before = kind === JOBS ? enablers.filter(isReplayed) : enablers;
  const rest = {
    settleMs: Math.max(...operations.map(({ settleMs }) => settleMs)),
    ...(operations.some(({ isRemembered }) => isRemembered) && { restarts: true }),
    sequence: { kind, earlier: idsOf(earlier), later: idsOf(later), listeners: idsOf(listeners) },
  };
  const own = listedPair({ before, requests: [request], reads }, rest, 1, operations);
  return { ...own, requests: [...before, request, ...earlier, ...later, ...reads, ...listeners] };
}

/** Retargets the reads of an existing resource at the resource that this request creates. */
function readsOfCreated(
  of: Surveyed,
  reads: readonly Surveyed[],
  setup: readonly PlanOperation[],
): PlanOperation[] {
  return reads.flatMap((read) => {
    const id = createdIdIn(read, of, setup);
    if (id === undefined) return [];
    const input = aimedAtLatest(read.request, id);
    return planned(
      { ...read.request, input },
      `${read.request.id}-new-${idsOf([...setup, ...read.before]).indexOf(id)}`,
    );
  });
}

/**
 * Builds an id suffix from the last preceding recorded request, since a request's content depends on what
 * precedes it.
 */
const suffixOf = (before: readonly PlanOperation[]): string =>
  before.some(isReplayed) ? `-after-${before.findLast(isReplayed)?.id}` : "";

function listenersOf(source: RequestSource, before: readonly PlanOperation[]): PlanOperation[] {
  return (source.listeners ?? []).flatMap((f) =>
    Array.from({ length: source.styleCount }, (_, style) =>
      source.request(f, { ...USUAL_CHOICE, style, before }),
    ).flatMap((request, style) =>
      request === null ? [] : planned(request, `${f}-style-${style}${suffixOf(before)}`),
    ),
  );
}
