/**
 * Calls every operation without faults. Only behavior that holds here is required after faults; the rest
 * becomes user notes.
 */
import { shortList } from "../../../engine/check/wording.ts";
import { pushTo } from "../../../engine/kernel/collections.ts";
import { createDraw } from "../../../engine/kernel/draw.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import { isPostedRead } from "../../calls/procedure-calls.ts";
import { hasEffect, hasEffectInDatabase, type SeenChange } from "../../effects/has-effect.ts";
import { failedNamesIn, measureDurability, waitForExpiry } from "../baseline.ts";
import { finalCheckNote, noteOf, type Outcome, WorkloadError } from "../generated-workload.ts";
import { waitUntilListening } from "../listening.ts";
import { isFormRedirect } from "../login-visit.ts";
import { answerText, type Exchange, isFailure, isSuccess } from "./exchange.ts";
import { expectationsOf } from "./expectations.ts";
import { indexBy } from "./index-by.ts";
import { drawInput } from "./inputs.ts";
import { hasLists, listedRoutes } from "./lists.ts";
import { expectedResource, isMissing, logIn, read, type Reader, send } from "./resource-reads.ts";
import { fullPath, type Input, isMeantToWrite, type Route } from "./routes.ts";
import type { Session } from "./session.ts";
import { isMessage } from "../sockets/methods.ts";

export interface RouteBaseline {
  readonly succeeded: ReadonlySet<Route>;
  /** The routes that never failed, with the inputs that they accepted. */
  readonly healthy: ReadonlyMap<Route, readonly Input[]>;
  /** The names of the GraphQL fields that had an internal error. */
  readonly failedFields: ReadonlySet<string>;
  /**
   * `durable` holds the routes whose created resources stayed readable, and `deletable` those whose deleted
   * resources stayed gone.
   */
  readonly durable: ReadonlySet<Route>;
  readonly deletable: ReadonlySet<Route>;
  /** The POST routes whose entries all stayed visible in the matching GET list. */
  readonly inLists: ReadonlySet<Route>;
  /** The labels of routes that returned a response that violated its schema. */
  readonly mismatched: ReadonlySet<string>;
  readonly logsInAgain: boolean;
  readonly outcomes: readonly Outcome[];
  readonly notes: readonly string[];
}

const ROUNDS = 4;
/**
 * Calls per creating route in each round. More resources are created than changed, so that some stay
 * untouched.
 */
const CREATIONS = 4;
/**
 * In an API with more routes than this, later rounds repeat only creations, reads and the calls that have not
 * yet worked.
 */
const ROUTES_MAX = 100;
/**
 * The request and duration limits keep the fault-free run within a few CPU minutes and one hour of virtual
 * time.
 */
const REQUESTS_MAX = 1200;
const DURATION_MS_MAX = 30 * 60_000;
const TIMEOUT_MS = 2000;
const RESPONSE_LENGTH_MAX = 100;

interface Call extends Exchange {
  readonly drawn: Input;
  readonly changes: readonly SeenChange[];
  /**
   * The data changes seen during each successful GET. A change that GETs also make does not prove that this
   * call wrote anything.
   */
  readonly ofReads: readonly (readonly SeenChange[])[];
}

const hasWritten = ({ route, changes, ofReads }: Call): boolean => hasEffect(route.label, changes, ofReads);
const hasStored = ({ route, changes, ofReads }: Call): boolean =>
  route.method !== "GET" && hasEffectInDatabase(route.label, changes, ofReads);
const hasWorked = (call: Call): boolean => isSuccess(call) || (isFormRedirect(call) && hasStored(call));

function requestsText(calls: readonly Call[]): string {
  const results = calls.flatMap((call) => (hasWorked(call) ? [] : call.status || "no response"));
  if (results.length === 0) return `${calls.length} of ${calls.length} requests`;
  return `${results.length} of the ${calls.length} requests to them got ${[...new Set(results)].join(" or ")}`;
}

/** How often to call the route in this round. `earlier` holds its calls so far. */
function repeatsOf(route: Route, round: number, earlier: readonly Call[], isLarge: boolean): number {
  if (!isLarge || round === 0) return route.creates === undefined ? 1 : CREATIONS;
  if (!earlier.some(hasWorked))
    return Number(round === 1 || !earlier.every(({ status }) => [0, 401, 403, 501].includes(status)));
  // Call creating routes in every round to supply the updates. Repeat reads in the last round, as new data
  // may have broken them.
  return Number(route.creates !== undefined || (route.method === "GET" && round === ROUNDS - 1));
}

async function callAll(reader: Reader): Promise<{ calls: Call[]; hidden: Set<Exchange>; cut?: string }> {
  const { session } = reader;
  const { api, client } = session;
  const calls: Call[] = [];
  const ofReads: SeenChange[][] = [];
  const byRoute = new Map<Route, Call[]>();
  /**
   * Creations that were unreadable from the start, such as drafts. They must not be mistaken for lost
   * resources.
   */
  const hidden = new Set<Exchange>();
  const rank = ({ creates, method }: Route): number => (creates ? 0 : method === "DELETE" ? 1 : 2);
  const deletingEarly = api.routes.toSorted((a, b) => rank(a) - rank(b));
  const isLarge = api.routes.length > ROUTES_MAX;
  const endMs = client.nowMs() + DURATION_MS_MAX;
  for (let round = 0; round < ROUNDS; round++) {
    if (isLarge && round > 1 && calls.length >= REQUESTS_MAX)
      return { calls, hidden, cut: `${round} of ${ROUNDS} rounds` };
    // Every other round deletes before it updates, since an update may hide or rename a resource.
    for (const route of round % 2 === 0 ? api.routes : deletingEarly) {
      if (client.nowMs() > endMs)
        return { calls, hidden, cut: `${DURATION_MS_MAX / 60_000} minutes of virtual time` };
      const repeats = repeatsOf(route, round, byRoute.get(route) ?? [], isLarge);
      for (let count = 0; count < repeats; count++) {
        const id = `${route.name} ${round} ${count}`;
        const seed = 4 * createDraw(id).int("seed", 0, 1e8) + ((round + count) % 4);
        const drawn = drawInput(route, api.values, seed);
        const watched = client.watchChanges?.();
        const exchange = await send({ ...reader, id }, route, session.fill(route, drawn, id));
        const call = { ...exchange, drawn, changes: watched?.() ?? [], ofReads };
        if (route.method === "GET" && isSuccess(call)) ofReads.push(call.changes);
        calls.push(call);
        pushTo(byRoute, route, call);
        if (exchange.created && isMissing(await read(reader, { ...exchange, created: exchange.created })))
          hidden.add(exchange);
        if (exchange.status === 0) await waitUntilListening(client, reader.machine, api.port);
        await client.sleep(1);
      }
    }
  }
  return { calls, hidden };
}

export async function measureBaseline(session: Session): Promise<RouteBaseline> {
  const { api, client, exchanges } = session;
  const reader: Reader = { session, client, id: "baseline", machine: api.machines[0], timeoutMs: TIMEOUT_MS };
  const refusal = await logIn(reader);
  if (refusal !== null) throw new WorkloadError(`without faults, ${refusal}`);
  const { calls, hidden, cut } = await callAll(reader);
  const expectations = expectationsOf(exchanges, () => true);
  const hasResources = expectations.length > 0 || hasLists(session);
  await waitForExpiry(reader, api.port, hasResources);
  const secondRefusal = await logIn(reader);
  const { created, deleted } = await measureDurability(
    reader,
    expectations.map((each) => expectedResource(reader, each)),
    ({ creation }) => creation.route,
    (creation) => hidden.has(creation),
  );
  const inLists = await listedRoutes(reader);

  const callsOf = indexBy(calls, ({ route }) => [route]);
  const succeeded = api.routes.filter((route) => callsOf(route).some(hasWorked));
  const failed = api.routes.flatMap((route) => callsOf(route).find(isFailure) ?? []);
  const refused = api.routes.filter(
    (route) => !callsOf(route).some((each) => hasWorked(each) || isFailure(each)),
  );
  const [durable, deletable] = [new Set(created.writes.keys()), new Set(deleted.writes.keys())];
  // Look for writes without effect only if some call stored data. Otherwise the service probably keeps its
  // state in memory.
  const unseen = calls.some(hasStored)
    ? succeeded.filter((route) => isMeantToWrite(route) && !callsOf(route).some(hasWritten))
    : [];
  // A socket message that stored nothing is not counted as a write, since its method does not say that it is
  // one.
  const storingNothing = unseen.filter(({ method }) => isMessage(method));
  const healthy = succeeded.filter((route) => !callsOf(route).some(isFailure));
  const acceptedInputsOf = (route: Route): Input[] =>
    callsOf(route).flatMap((call) => (hasWorked(call) ? call.drawn : []));
  const creations = (routes: readonly Route[]): string | null =>
    routes.length === 0 ? null : `data from ${shortList(routes.map(({ label }) => label))}`;
  return {
    succeeded: new Set(succeeded),
    healthy: new Map(healthy.map((route) => [route, acceptedInputsOf(route)])),
    failedFields: failedNamesIn(exchanges),
    durable,
    deletable,
    inLists,
    mismatched: new Set(
      exchanges.flatMap(({ mismatch, route }) => (mismatch === undefined ? [] : route.label)),
    ),
    logsInAgain: secondRefusal === null,
    outcomes: api.routes.map((route) =>
      storingNothing.includes(route)
        ? { label: route.label, isWrite: false }
        : outcomeOf(route, callsOf(route), session.loginRequest()),
    ),
    notes: [
      `without faults, ${succeeded.length} of ${api.routes.length} operations succeed (${requestsText(calls)})`,
      ...(cut === undefined
        ? []
        : [
            `the run without faults was stopped after ${cut}, so more operations may work: test a part of the API, with exclude`,
          ]),
      ...noteOf(
        "always refused (see login, ids, values and basePath)",
        refused.flatMap((route) => callsOf(route).slice(-1).map(described)),
      ),
      ...noteOf(
        "counted as working writes, although no effect was seen before the response",
        unseen.filter((route) => !storingNothing.includes(route)).map(({ label }) => label),
      ),
      ...noteOf(
        "not counted as writes, since they stored nothing",
        storingNothing.map(({ label }) => label),
      ),
      ...noteOf("failed without faults, so not checked for 5xx", failed.map(described)),
      ...noteOf(
        "created resources cannot be read back, even without faults",
        describedByRoute(created.exceptions),
      ),
      ...noteOf(
        "deleted resources are not reported as gone, even without faults",
        describedByRoute(deleted.exceptions),
      ),
      ...(secondRefusal === null
        ? []
        : [`a second ${secondRefusal}; exclude operations that change the account`]),
      finalCheckNote(creations([...durable, ...inLists]), creations([...deletable])),
    ],
  };
}

/** @param login the request with which the clients sign in, which does not count as a write */
function outcomeOf(route: Route, calls: readonly Call[], login: string | undefined): Outcome {
  const { label, method } = route;
  const worked = calls.filter(hasWorked);
  if (worked.length > 0)
    return { label, isWrite: isMeantToWrite(route) || (isPostedRead(label) && worked.every(hasStored)) };
  // Prefer any response over a 404, which usually just means that the id was made up.
  const worst = calls.findLast(({ status }) => status !== 404) ?? calls.at(-1);
  const isLogin = login === label || login === `${method} ${fullPath(route)}`;
  return {
    label,
    isWrite: isMeantToWrite(route) && !isLogin,
    refusal: { status: worst?.status ?? 0, text: worst ? answerText(worst) : "not called" },
  };
}

const describedByRoute = (reads: readonly Exchange[]): string[] =>
  [...new Map(reads.map((each) => [each.route, each])).values()].map(described);

function described(exchange: Exchange): string {
  return `${exchange.route.label} (${shortened(answerText(exchange), RESPONSE_LENGTH_MAX)})`;
}
