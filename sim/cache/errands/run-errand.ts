/**
 * What the cache can do besides reading and writing single keys. Each of these operations checks its own answer, and throws if
 * that is wrong: the run then breaks `no-unhandled-rejection`. They write to keys of their own, in a namespace.
 */
import type { Clock } from "@phyxius/clock";
import { type Cache, IndeterminateError, LoadError } from "../../../src/index.ts";
import { type Data, REFUSED } from "../../contract/history.ts";
import type { OperationAnswer } from "../../contract/workload.ts";
import type { EdgeInput } from "../workload/cache-input.ts";
import type { CacheRequest } from "../workload/cache-request.ts";
import type { ErrandName } from "../workload/errand-names.ts";
import { choiceOf, createPick, type Errand, isFailure, must } from "./errand.ts";
import { backup } from "./backups.ts";
import { CALLERS } from "./callers.ts";
import { crowd } from "./crowds.ts";
import { loadWhenCutOff } from "./cut-off-loads.ts";
import { ended } from "./endings.ts";
import { follow } from "./followers.ts";
import { inOwnCluster, own } from "./in-own-clusters.ts";
import { increment, near, outside } from "./judged-by-invariants.ts";
import { lives } from "./lifetimes.ts";
import { staysNear } from "./kept-nearby.ts";
import { listen } from "./listeners.ts";
import { waitForLoaders } from "./loaders-that-wait.ts";
import { manyKeys } from "./loads-of-many.ts";
import { LOADS_TOGETHER } from "./loads-together.ts";
import { lock } from "./locked-work.ts";
import { misuse } from "./misuse.ts";
import { compareWithModel, suitsModel } from "./model/compare.ts";
import { checkOptions } from "./options.ts";
import { checkEdge } from "./edges/edges.ts";
import { checkParts } from "./parts.ts";
import { ask } from "./peer-programs.ts";
import { checkJournals } from "./own-journals.ts";
import { release } from "./released-locks.ts";
import { batch, count, overtake } from "./several-keys.ts";
import { clear, deleteTag, list, remaining, update } from "./single-keys.ts";
import { sequence } from "./sequences.ts";
import { SOURCES } from "./sources.ts";
import { types } from "./types-of-values.ts";
import { watch } from "./watched-events.ts";

/** To start nodes takes longer than most errands do. */
const JOURNALS_EVERY = 12;
/** The same for a promise at an edge, which takes whole nodes. */
const EDGES_EVERY = 6;
/** Whoever has so much time gets an answer where nothing goes wrong. */
const PATIENT_MS = 3000;
/** How often such a client loads. */
const TIMES = 3;

const LOADS = [...SOURCES, ...CALLERS, ...LOADS_TOGETHER, waitForLoaders, manyKeys];

const ERRAND: Readonly<Record<Exclude<ErrandName, "edge">, (errand: Errand) => Promise<Data | void>>> = {
  near,
  outside,
  increment,
  update,
  lock,
  clear,
  deleteTag,
  list,
  remaining: (errand) => choiceOf([remaining, staysNear, inOwnCluster], errand)(errand),
  ask,
  load,
  lives,
  overtake,
  count,
  batch: (errand) => choiceOf([batch, batch, inOwnCluster], errand)(errand),
  types,
  sequence,
  ended,
  release,
  follow: (errand) => choiceOf([follow, listen, watch, inOwnCluster], errand)(errand),
  backup,
  crowd,
  own,
  model: ({ policy, clock, id }) => compareWithModel({ policy: policy as string, clock, id }),
};

/** Who has time loads in several ways, one after the other. */
async function load(errand: Errand): Promise<void> {
  const first = LOADS.indexOf(choiceOf(LOADS, errand));
  const hasTime = (): boolean => errand.isUndisturbed && errand.left().deadlineMs >= PATIENT_MS / 2;
  for (let time = 0; time < TIMES && (time === 0 || hasTime()); time++) {
    const place = first + Math.floor((time * LOADS.length) / TIMES);
    await LOADS[place % LOADS.length]?.(errand);
  }
}

/** These find what they expect, even if the policy loses confirmed writes. */
const WITHOUT_PROMISES: ReadonlySet<string> = new Set<ErrandName>(["ask", "load", "crowd"]);

/** What errands know of the run. */
export type ErrandSurroundings = Pick<
  Errand,
  "files" | "policy" | "isCalm" | "isRegular" | "isUndisturbed" | "nearCopiesMax" | "setBackMs"
>;

/** @throws Error if an answer was wrong */
export async function runErrand(
  cache: Cache,
  clock: Clock,
  { f, key, input, deadlineMs }: CacheRequest,
  surroundings: ErrandSurroundings,
): Promise<OperationAnswer> {
  const { value: id = "", check } = (input ?? {}) as Partial<EdgeInput>;
  if (f === "edge") return tryEdge(id, check);
  if (!surroundings.isRegular && !WITHOUT_PROMISES.has(f)) return { result: "fail", error: REFUSED };
  if (f === "model" && !suitsModel(surroundings, deadlineMs)) return { result: "fail", error: REFUSED };
  const untilMs = clock.now().monoMs + deadlineMs;
  const left = () => {
    const leftMs = Math.floor(untilMs - clock.now().monoMs);
    if (leftMs < 1) throw new IndeterminateError("no time is left", null);
    return { deadlineMs: leftMs };
  };
  const number = numberOf(id);
  const errand: Errand = { cache, clock, key, id, number, left, ...surroundings };
  const pick = createPick(id);
  const problem =
    (await misuse(cache, createPick(id))) ??
    checkOptions(clock, createPick(id)) ??
    (await checkParts(clock, createPick(`${id} `))) ??
    (pick(JOURNALS_EVERY) === 0 ? await checkJournals(clock, pick) : null) ??
    (pick(EDGES_EVERY) === 0 ? await checkEdge(pick) : null);
  must(problem === null, problem ?? "");
  try {
    await loadWhenCutOff(errand);
    return { result: "ok", output: (await ERRAND[f as keyof typeof ERRAND](errand)) ?? null, error: null };
  } catch (error) {
    // No source fails that is not expected to.
    if (!isFailure(error) || (surroundings.isUndisturbed && error instanceof LoadError)) throw error;
    const isRefused = error.code === REFUSED;
    const isNeedless = surroundings.isUndisturbed && deadlineMs >= PATIENT_MS && !isRefused;
    must(!isNeedless, `nothing went wrong, and an operation ended with "${error.message}"`);
    return { result: isRefused || isRead(f) ? "fail" : "indeterminate", error: error.code };
  }
}

/** It needs nothing of the run, and takes none of its time. */
async function tryEdge(id: string, check: EdgeInput["check"]): Promise<OperationAnswer> {
  const problem = await checkEdge(createPick(id), check);
  must(problem === null, problem ?? "");
  return { result: "ok", output: null, error: null };
}

/** At the end of what is unique in the run. */
function numberOf(id: string): number {
  return Number(/\d+$/.exec(id)?.[0] ?? 0);
}

function isRead(f: string): boolean {
  return f === "near" || f === "outside";
}
