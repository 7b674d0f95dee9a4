/** Every call is broken off at any of its steps. It ends on time, and its error and its events say truly how far it came. */
import { isDeepStrictEqual } from "node:util";
import {
  type Cache,
  IndeterminateError,
  type KeyedOperations,
  UnavailableError,
} from "../../../../../src/index.ts";
import type { Pick } from "../../drawn-messages.ts";
import { endOf, ERRANDS, must } from "../../errand.ts";
import { LIFE_MS, QUIET } from "../settings.ts";
import { inTimedCluster, oneOf, SAFE_POLICIES, type TimedCluster } from "../timed-cluster.ts";
import { createLinks } from "../watched-links.ts";
import { type Account, account, has, mustBe } from "./accounts.ts";
import { type Call, callsOf } from "./call-effects.ts";
import { DEAD_TAG, LIVE_TAG, plain } from "./key-states.ts";

const ONE_WAY_MS = 2;
const USUAL_MS = 40;
const CALLS = 8;
const STEPS_MAX = 14;

interface Trial {
  readonly cluster: TimedCluster;
  readonly cache: Cache;
  readonly part: KeyedOperations;
  readonly key: string;
  readonly what: string;
  readonly deadlineMs: number;
  readonly version: string | null;
  readonly run: () => Promise<unknown>;
  /** From then on, the network loses everything. */
  readonly cutAfter: (durationMs: number) => void;
}

/** Returns what is wrong, or null. */
export function checkBrokenCalls(pick: Pick): Promise<string | null> {
  const policy = oneOf(pick, [...SAFE_POLICIES, "paxos", "paxos"]);
  const links = createLinks(ONE_WAY_MS);
  const options = { policy, timing: { ...QUIET, deadlineMs: USUAL_MS }, connect: links.connect };
  return inTimedCluster(pick, options, async (cluster) => {
    const { caches, clock } = cluster;
    function cutAfter(durationMs: number): void {
      const atMs = clock.now().monoMs + durationMs;
      links.delayOf = () => (clock.now().monoMs < atMs ? ONE_WAY_MS : Infinity);
    }
    for (let number = 0; number <= CALLS; number++) {
      cutAfter(Infinity);
      const [cache, key] = [oneOf(pick, caches), `key ${number}`];
      const part = pick(4) === 0 ? cache.namespace(ERRANDS) : cache;
      const tags = oneOf(pick, [[], [], [LIVE_TAG], [DEAD_TAG]]);
      await part.set(key, 7, LIFE_MS, { tags });
      if (pick(2) === 0) await part.touch(key, 2 * LIFE_MS);
      const { version } = await part.read(key);
      if (tags.includes(DEAD_TAG)) await cache.deleteTag(DEAD_TAG);
      const call: Call = oneOf(pick, callsOf(policy))({ ...plain(7, LIFE_MS), tags }, pick);
      const deadlineMs = oneOf(pick, [undefined, 1 + pick(2 * USUAL_MS)]);
      const run = () =>
        call.run({ part, key, version, options: deadlineMs === undefined ? undefined : { deadlineMs } });
      const what = `${call.name} of a value with the tags [${tags.join()}]`;
      const trial = {
        cluster,
        cache,
        part,
        key,
        what,
        deadlineMs: deadlineMs ?? USUAL_MS,
        version,
        run,
        cutAfter,
      };
      const breakOff = number === CALLS ? stop : oneOf(pick, [cutOff, cutOff, cutOff, standStill]);
      await breakOff(trial, ONE_WAY_MS * pick(1 + pick(tags.length > 0 ? STEPS_MAX : STEPS_MAX / 2)), pick);
    }
  });
}

/** What `lookup` returns, other calls throw. */
const failureOf = ({ value, error }: { value?: unknown; error: unknown }): unknown =>
  has(value, { status: "unavailable" }) ? (value as { error: unknown }).error : error;

const isUnanswered = (error: unknown): error is UnavailableError | IndeterminateError =>
  error instanceof UnavailableError || error instanceof IndeterminateError;

async function cutOff(trial: Trial, afterMs: number): Promise<void> {
  const {
    cluster: { clock },
    cache,
    deadlineMs,
  } = trial;
  const what = `${trial.what} lost the network after ${afterMs} ms, and`;
  const startMs = clock.now().monoMs;
  trial.cutAfter(afterMs);
  const end = await account(cache, what, trial.run);
  const [error, tookMs] = [failureOf(end), clock.now().monoMs - startMs];
  mustBe(
    isUnanswered(error) ? tookMs === deadlineMs : tookMs <= deadlineMs,
    `${what} took`,
    tookMs,
    deadlineMs,
  );
  if (isUnanswered(error) && deadlineMs > afterMs + 2 * ONE_WAY_MS) requireBlame(trial, what, error, end);
}

/** The error and the audit log name the nodes that kept silent. The error also tells what the node itself has said. */
function requireBlame(
  { cluster, cache, key, version }: Trial,
  what: string,
  error: UnavailableError,
  { events }: Account,
): void {
  const silent = cluster.caches.map(({ self }) => self).filter((node) => node !== cache.self);
  const { answers } = error;
  const told = answers && { ...answers, silent: answers.silent.toSorted() };
  const expected = { needed: 2, answered: [cache.self], silent };
  mustBe(has(told, expected), `${what} its error said`, error, expected);
  const type = error instanceof IndeterminateError ? "cache.replication.failure" : "cache.node.error";
  const blamed = events.flatMap((event) => (event.type === type ? [event.nodeId] : []));
  mustBe(
    isDeepStrictEqual([...new Set(blamed)].toSorted(), silent),
    `${what} told of`,
    events,
    `${type} of ${silent.join()}`,
  );
  if (!error.message.includes(key)) return;
  const said = answers?.replicas.find(({ node }) => node === cache.self)?.said;
  // A call that changes nothing may have had the value stored again.
  const right = error instanceof IndeterminateError || said === "stored" ? "stored" : { version };
  mustBe(isDeepStrictEqual(said, right), `${what} its error had the node itself say`, said, right);
}

/** The machines lose some time, which need not be whole milliseconds. What is left of the deadline is no wrong argument. */
async function standStill(
  { cluster: { pass, shift }, cache, what, run, deadlineMs }: Trial,
  afterMs: number,
  pick: Pick,
): Promise<void> {
  const lostMs = oneOf(pick, [0.5, deadlineMs]);
  const jump = (): void => {
    shift.monoMs += lostMs;
    shift.wallMs += lostMs;
  };
  const [end] = await Promise.all([
    account(cache, `${what} stood still, and`, run),
    pass(afterMs + 1).then(jump),
  ]);
  must(
    !has(failureOf(end), { code: "invalid-deadline" }),
    `${what} stood still for ${lostMs} ms, and refused its deadline`,
  );
  if (lostMs < 1) jump();
}

/** Stopping ends the call at once. If an owner has got its write, the error leaves open whether it has happened. */
async function stop(
  { cluster: { caches, clock, pass }, cache, part, key, what, run }: Trial,
  afterMs: number,
): Promise<void> {
  const contents = (): string[] =>
    caches.flatMap((each) =>
      [...each.getStateSnapshot().records.values()].map(({ key: full, value }) => `${full} ${value}`),
    );
  const before = new Set(contents());
  const ending = endOf(run());
  await pass(afterMs / 2);
  const stopMs = clock.now().monoMs;
  await cache.stop();
  const error = failureOf(await ending);
  must(clock.now().monoMs === stopMs, `${what} went on after its node was stopped`);
  await pass(2 * ONE_WAY_MS);
  const isCertain = error !== null && !(error instanceof IndeterminateError);
  must(
    !isCertain || contents().every((each) => before.has(each)),
    `${what} changed the value, and ended with ${String(error)}`,
  );
  const refusals = (): number => cache.getStats().failuresByKind.stopped ?? 0;
  const counted = refusals();
  for (const late of [run, async () => part.peek(key)]) {
    const end = await endOf(late());
    mustBe(
      has(end.error, { code: "stopped" }),
      `${what} or a peek on a stopped node ended with`,
      end,
      "stopped",
    );
  }
  mustBe(refusals() === counted + 2, "a stopped node counted its refusals as", refusals() - counted, 2);
}
