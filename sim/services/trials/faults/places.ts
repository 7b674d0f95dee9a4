/** Lists the fault injection points: each call of each write request, each request that may be delivered twice, and startup. */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import type { TrialPair } from "../../../campaign/trials/trials.ts";
import { watchHeader } from "../../nodejs/http/header-reads.ts";
import { runningInstance } from "../../nodejs/program-instance.ts";
import { noteOf } from "../../workloads/generated-workload.ts";
import { IDEMPOTENCY_KEY } from "../../workloads/openapi/idempotency-key.ts";
import { type ListedPair, listedPair } from "../listed-pair.ts";
import { type Candidate, createdIdIn, isPlainRead, isPlainWrite, type Surveyed } from "../surveyed.ts";
import type { TrialRunner } from "../trial-runner.ts";
import type { Observation } from "../observation.ts";
import { isSamePair, lastingIn } from "../settings.ts";
import type { Survey } from "../survey.ts";
import { withClearAmount } from "./clear-amount.ts";
import { type Followed, followWork, QUIET_MS, WORK_MS_MAX } from "./follow-work.ts";
import { laterEvent } from "./later-event.ts";
import { mayHideWrite, observeWrites } from "./observed-writes.ts";
import { aimedAtLatest, OpenTrial } from "./open-trial.ts";
import { endsProcess, isWrite, type Point, pointsOf } from "./points.ts";
import { isRedelivered, eventIdIn, keyIn, type KeyUse, mayBeEvent, sentIn, usesKey } from "./repeats.ts";
import { routesWithoutOrder } from "./provider-calls.ts";
import { replicasIn, START } from "./replicas.ts";

export interface PlaceOptions {
  readonly labelOf: (f: string) => string;
  readonly isIgnored: (table: string) => boolean;
  readonly webhooks: readonly string[] | undefined;
  readonly critical: readonly string[];
}

interface Work {
  readonly points: readonly Point[];
  /** The time from the request to its last background call. */
  readonly lateMs: number;
}

/** Test the same read at most this often, since middleware repeats it for every request. */
const SAME_READS_MAX = 2;

export async function listPlaces(
  runner: TrialRunner,
  survey: Survey,
  options: PlaceOptions,
): Promise<{ places: ListedPair[]; notes: string[] }> {
  const { site } = runner;
  const { isIgnored } = options;
  const byRequest: { readonly places: ListedPair[]; readonly rank: number }[] = [];
  const keyUses = new Map<Surveyed, KeyUse & { readonly request: PlanOperation; readonly key: string }>();
  const untried = {
    repeats: new Set<string>(),
    orders: new Set<string>(),
    calls: new Set<string>(),
    work: new Set<string>(),
  };
  const others = survey.operations.map(({ seen }) => seen);
  const observedWrites: string[] = [];
  const readCounts = new Map<string, number>();

  async function observe(
    of: Surveyed,
    requests: readonly PlanOperation[],
    settleMs: number,
    { mayRestart = true, waitsFirst = true, follows = false } = {},
  ): Promise<Observation & Partial<Followed>> {
    await runner.enter(of.before);
    // Background work of an earlier request may still be running.
    if (waitsFirst) await runner.idle(of.settleMs + 1000);
    const trial = new OpenTrial(runner);
    site.timers.traceCallers(follows);
    for (const request of requests) await trial.perform(request, settleMs);
    const seen = await trial.look([]);
    const followed = follows && (await followWork(site, trial, seen, { isIgnored }));
    site.timers.traceCallers(false);
    await trial.end();
    // The request was accepted earlier, so a rejection now suggests that an auth token has expired.
    const hasExpired = mayRestart && seen.answers[0]?.isAccepted === false;
    if (of.isRemembered) runner.requireEmptyMemory();
    if (hasExpired) runner.requireRestart();
    return hasExpired
      ? observe(of, requests, settleMs, { mayRestart: false, follows })
      : { ...seen, ...followed };
  }

  /** Observes a request's background work. Retries if a setup timer fired meanwhile, since its work would be misattributed. */
  async function follow(of: Surveyed, request: PlanOperation): ReturnType<typeof observe> {
    await runner.enter(of.before);
    const earlier = site.timers.pending().filter(({ caller }) => caller !== "");
    for (;;) {
      const fromUs = site.nowUs();
      const seen = await observe(of, [request], QUIET_MS, { follows: true });
      const isMixed = earlier.some(({ dueUs }) => dueUs > fromUs && dueUs <= site.nowUs());
      if (!isMixed || workIn(seen).lateMs <= 0 || of.isRemembered) return seen;
    }
  }

  /** Finds the fault points of long-running work. Runs the request again, since `first` may include unrelated earlier work. */
  async function longWorkOf(of: Surveyed, request: PlanOperation, first: Observation): Promise<Work | null> {
    const { lateMs } = workIn(first);
    if (lateMs <= QUIET_MS) return null;
    const { whole = first } = await runner.withSetupSettled(lateMs + QUIET_MS, () =>
      observe(of, [request], QUIET_MS, { follows: true, mayRestart: false }),
    );
    if (whole.answers[0]?.isAccepted !== true) untried.work.add(options.labelOf(request.f));
    const work = workIn(whole);
    return work.lateMs > QUIET_MS ? work : null;
  }

  function workIn(seen: Observation): Work {
    const points = pointsOf(site, seen, isIgnored, observedWrites);
    const lateUs =
      (points.findLast(({ at }) => at.isLate)?.call.sentAt.timeUs ?? 0) - (seen.calls[0]?.sentAt.timeUs ?? 0);
    return { points, lateMs: lateUs / 1000 };
  }

  const countOf = ({ effects }: Observation): number => lastingIn(effects, isIgnored).length;

  /** Sends a request twice, and returns the second status and whether the repeat took effect again. */
  async function repeatOf(
    of: Surveyed,
    request: PlanOperation,
  ): Promise<{ status: number; hasEffect: boolean }> {
    await runner.enter(of.before);
    const trial = new OpenTrial(runner);
    const states: string[] = [];
    let status = 0;
    while (states.length < 2) {
      ({ status } = await trial.perform(request, of.settleMs));
      const { effects } = await trial.look([]);
      states.push(JSON.stringify(lastingIn(effects, isIgnored)));
    }
    await trial.end();
    if (of.isRemembered) runner.requireEmptyMemory();
    return { status, hasEffect: states[0] !== states[1] };
  }

  /** Adds an idempotency key to a request that has none, and records how the service uses the key. */
  async function watchKey(of: Surveyed): Promise<void> {
    const mayTakeKey = keyIn(of.seen) === undefined && sentIn(of.seen)?.kind.startsWith("P") === true;
    const keyed = mayTakeKey ? await survey.variant(of, { hasKey: true }) : null;
    const key = keyed === null ? undefined : keyIn(keyed.seen);
    if (keyed === null || key === undefined) return;
    const { request } = keyed;
    // Run the setup before watching the header, since setup requests may send keys too.
    await runner.enter(of.before);
    let printed = "";
    const stopListening = site.listenToOutput((text) => (printed += text));
    const stop = watchHeader(
      IDEMPOTENCY_KEY,
      () => site.roleOf(runningInstance()?.machine.id ?? CLIENTS) === "program",
    );
    let isRead = false;
    // Do not wait before observing: the background work of the request just sent would finish unobserved, and never be undone.
    const seen = await observe(of, [request], of.settleMs, { waitsFirst: false }).finally(
      () => (isRead = stop()),
    );
    stopListening();
    keyUses.set(of, { request, key, seen, isRead, printed });
  }

  /** The request with an idempotency key, if the service makes use of one. */
  async function withKey(of: Surveyed): Promise<PlanOperation | null> {
    const own = keyIn(of.seen);
    // A hand-written operation may draw a new key each time.
    if (own !== undefined) return keyIn(await observe(of, [of.request], 0)) === own ? of.request : null;
    const keyed = keyUses.get(of);
    if (keyed === undefined) return null;
    // Keys held in memory survive a rollback. Every later request with this key would then have no effect.
    if (countOf(keyed.seen) === 0) return null;
    // A dispatcher may read the header for all routes, of which only some take a key.
    const isReadForAll = keyUses.size > 1 && [...keyUses.values()].every(({ isRead }) => isRead);
    if (usesKey(keyed.key, { ...keyed, isRead: keyed.isRead && !isReadForAll }, isIgnored))
      return keyed.request;
    // The service may use the key invisibly, as by storing its hash, so compare repeats with and without a key.
    const repeat = await repeatOf(of, keyed.request);
    if (repeat.hasEffect) return null;
    const plain = await repeatOf(of, of.request);
    const isUsed = plain.hasEffect || (repeat.status < 400 && plain.status >= 400);
    return isUsed ? keyed.request : null;
  }

  async function isWebhook(of: Surveyed): Promise<boolean> {
    const label = options.labelOf(of.request.f);
    if (options.webhooks !== undefined) return options.webhooks.some((each) => isSamePair(each, label));
    const id = eventIdIn(of.request, of.seen);
    const other = id === undefined ? null : await survey.variant(of, { values: 1 });
    const hasOwnId = other !== null && eventIdIn(other.request, other.seen) !== id;
    return isRedelivered(of.seen, others, hasOwnId);
  }

  /** The usual reads, plus up to two reads of the resource that the request creates. */
  function readsAfter(of: Surveyed, request: PlanOperation): PlanOperation[] {
    const ofNew = survey.operations.filter(isPlainRead).flatMap((each) => {
      const [read, id] = [each.request, createdIdIn(each, of, runner.setup)];
      if (id === undefined) return [];
      const input = aimedAtLatest(read, id);
      return survey.planned({ f: read.f, key: read.key, input, ...(request.user && { user: request.user }) });
    });
    return [...survey.readsFor(of), ...ofNew.slice(0, 2)];
  }

  function isWorthTrying({ call, at }: Point): boolean {
    if (observedWrites.includes(call.request.kind)) return true;
    if (isWrite(call) || call.transaction !== null || site.roleOf(call.from) !== "program") return true;
    readCounts.set(at.name, (readCounts.get(at.name) ?? 0) + 1);
    return (readCounts.get(at.name) as number) <= SAME_READS_MAX;
  }

  const writes: Surveyed[] = [];
  for (const of of survey.operations.filter(isPlainWrite)) writes.push(await withClearAmount(survey, of));
  for (const of of writes) await watchKey(of);
  for (const of of writes) {
    if (byRequest.length > 0 && survey.skips(of)) continue;
    const isEvent = await isWebhook(of);
    const keyed = isEvent ? null : await withKey(of);
    const request = keyed ?? of.request;
    const seen = await follow(of, request);
    const { whole = seen, isCut = false } = seen;
    const label = options.labelOf(request.f);
    if (isCut) untried.work.add(label);
    if (countOf(seen) + countOf(whole) === 0 || seen.answers[0]?.isAccepted !== true) continue;
    if (seen.calls.some((call) => call.activity === seen.answers[0]?.operation && mayHideWrite(call))) {
      await runner.enter(of.before);
      observedWrites.push(...(await observeWrites(runner, request, of.settleMs, isIgnored)));
      if (of.isRemembered) runner.requireEmptyMemory();
    }
    const { points, lateMs } = workIn(seen);
    const long = await longWorkOf(of, request, whole);
    const reads = readsAfter(of, request);
    const candidates: Candidate[] = [
      of,
      ...survey.operations.filter((each) => reads.some(({ f }) => f === each.request.f)),
    ];
    const place = (fault: TrialPair["fault"], orderCount: number, second = request): ListedPair => {
      const rest: Parameters<typeof listedPair>[1] = {
        // Double the observed delay, since a polling worker may have just polled.
        settleMs: Math.max(of.settleMs, Math.ceil(2 * lateMs)),
        fault,
        ...(observedWrites.length > 0 && { observedWrites: [...new Set(observedWrites)] }),
        ...((isEvent || keyed !== null) && { identity: isEvent ? "event" : "key" }),
        ...(of.isRemembered && { restarts: true }),
      };
      return listedPair(
        { before: of.before, requests: [request, second], reads },
        rest,
        orderCount,
        candidates,
      );
    };
    const deliveries: ListedPair[] = [];
    if (isEvent || keyed !== null) deliveries.push(place({ kind: "repeat" }, 1));
    const later = isEvent
      ? await laterEvent(survey, of, request, (requests) => observe(of, requests, of.settleMs))
      : null;
    if (later !== null) deliveries.push(place({ kind: "reorder" }, 1, later));
    if (isEvent && later === null) untried.orders.add(label);
    if (!isEvent && keyed === null && options.webhooks === undefined && mayBeEvent(seen, others))
      untried.repeats.add(label);
    for (const route of routesWithoutOrder(seen))
      if (!isIgnored(route) && !options.critical.some((each) => isSamePair(each, route)))
        untried.calls.add(route);
    /** Faults that end the process come last, because restarts are the most expensive. */
    const placesAt = (chosen: readonly Point[]): ListedPair[] =>
      (["call", "process"] as const).flatMap((kind) =>
        chosen.flatMap(({ at, faults }) => {
          const { length } = faults.filter((fault) => endsProcess(fault) === (kind === "process"));
          return length === 0 ? [] : place({ kind, at }, length);
        }),
      );
    // Long-running work may undo the request, as when a reservation expires, so also test its own calls with a short wait.
    const early = points.filter(({ at }) => long === null || (!at.isLate && countOf(seen) > 0));
    const places = [...deliveries, ...placesAt(early.filter(isWorthTrying))];
    if (long !== null) {
      const workMs = Math.ceil(long.lateMs + Math.max(0, lateMs) + of.settleMs);
      for (const each of [...deliveries, ...placesAt(long.points.filter(isWorthTrying))])
        places.push({ ...each, pair: { ...each.pair, workMs } });
    }
    // Only a request with several durable steps can be left half done.
    const hasSteps = (long?.points ?? points).filter(({ isDurable }) => isDurable).length > 1;
    byRequest.push({
      places,
      rank: 2 * Number(hasSteps) + Math.sign(deliveries.length),
    });
  }

  const any = survey.operations.find(({ isOnlyForRaces }) => !isOnlyForRaces);
  const starts: ListedPair[] =
    any === undefined || replicasIn(site).length === 0
      ? []
      : [
          listedPair(
            { before: [], requests: [any.request], reads: [] },
            { settleMs: 0, fault: { kind: START } },
            2,
            [],
          ),
        ];
  return {
    // Keep each request's fault points together, since they share control runs.
    places: [...starts, ...byRequest.toSorted((a, b) => b.rank - a.rank).flatMap(({ places }) => places)],
    notes: [
      ...noteOf(
        `no faults are injected into the background work of these requests, since it runs for over ${WORK_MS_MAX / 60_000} minutes or until the test's setup has expired`,
        [...untried.work],
      ),
      ...noteOf(
        "these routes were not recognized as webhooks, so duplicate delivery is not tested (see partialFailures.webhooks)",
        [...untried.repeats],
      ),
      ...noteOf(
        "out-of-order delivery is not tested for these webhooks, since no later event with a different effect was found",
        [...untried.orders],
      ),
      ...noteOf(
        "these provider calls were not recognized as critical (like a payment), so they are not required to happen exactly once (see partialFailures.critical)",
        [...untried.calls],
      ),
    ],
  };
}
