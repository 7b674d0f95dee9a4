/**
 * Sends the requests with which `init` explores a simulated program. They are generated and encoded just as
 * `routes()` does it.
 */
import { hasEffect, hasEffectInDatabase, type SeenChange } from "../../effects/has-effect.ts";
import type { SeenQuery } from "../../effects/query-log.ts";
import type { Client } from "../../workloads/generated-workload.ts";
import { waitUntilListening } from "../../workloads/listening.ts";
import { isFormRedirect } from "../../workloads/login-visit.ts";
import { encodeRequest, pathOf } from "../../workloads/openapi/encode-request.ts";
import type { Exchange } from "../../workloads/openapi/exchange.ts";
import { drawInput } from "../../workloads/openapi/inputs.ts";
import { KnownIds } from "../../workloads/openapi/known-ids.ts";
import { jsonOf } from "../../workloads/openapi/json.ts";
import { type Overrides, routeWith, withIdSources, withShape } from "../../workloads/openapi/overrides.ts";
import type { Input, Route } from "../../workloads/openapi/routes.ts";
import type { Ask, Served } from "../../workloads/openapi/served-description.ts";
import type { Shape } from "../../workloads/route-table.ts";
import { type EncodedRequest, jsonRequest, sendRequest } from "../../workloads/send-request.ts";
import { type ObservedResponse, isAccepted } from "./answer.ts";
import { MARK, type RequestWatch } from "./body-reads.ts";
import { IDEMPOTENCY_KEY, idempotencyKeyOf } from "../../workloads/openapi/idempotency-key.ts";
import { isOnSocket } from "../../workloads/sockets/methods.ts";

export interface Explored extends Exchange {
  /** The generated input, before known ids were filled in. */
  readonly drawn: Input;
  readonly answer: ObservedResponse;
  readonly queries: readonly SeenQuery[];
  readonly hasWritten: boolean;
}

export interface Caller {
  readonly client: Client;
  readonly url: string;
  readonly port: number;
  /** The headers that are sent with each request. */
  credentials: Readonly<Record<string, string>>;
  /** The failed requests so far: error statuses and missing responses. */
  readonly refusals: readonly ObservedResponse[];
  /** Like `call`, this waits and retries when rate-limited, but it adds no credentials. */
  readonly fetch: typeof fetch;
  /** Requests a path that may not exist. A failure is not added to `refusals`. */
  readonly ask: Ask;
  get(path: string): Promise<ObservedResponse>;
  /**
   * Sends one generated request to a route. `shape`, if given, replaces the route's template for the body and
   * the query.
   */
  call(route: Route, shape?: Shape): Promise<ObservedResponse>;
  /** The requests made through `call`, with their responses. */
  readonly exchanges: readonly Explored[];
  /** Makes later calls fill in ids as the `ids` option of a machine file would. */
  useIds(routes: readonly Route[], ids: Overrides["ids"]): void;
  /** Generates a random value of the given shape. */
  draw(shape: Shape): unknown;
}

export const TIMEOUT_MS = 3000;
/** The limit on the total time spent waiting for rate limits. A boot may last at most an hour. */
const WAIT_MS_MAX = 35 * 60_000;
/**
 * Stop calling a route after this many requests got no response, since each crash means reloading all
 * modules.
 */
const SILENCES_MAX = 4;

export function createCaller(client: Client, machine: string, port: number, reads: RequestWatch): Caller {
  let ids = new KnownIds();
  let linked = new Map<string, Route>();
  const exchanges: Explored[] = [];
  /** The routes by label, as they were before `useIds` told them where to get their ids. */
  const unlinked = new Map<string, Route>();
  const refusals: ObservedResponse[] = [];
  const ofReads: SeenChange[][] = [];
  const silences = new Map<string, number>();
  let [seed, waitedMs] = [0, 0];

  const fetch: Caller["fetch"] = async (url, init) => {
    reads.clear();
    const response = await client.fetch(url, { ...init, signal: client.timeout(TIMEOUT_MS) });
    const waitMs = 1000 * (Number(response.headers.get("retry-after")) || 60);
    if (response.status !== 429 || waitMs <= 0 || waitedMs + waitMs > WAIT_MS_MAX) return response;
    refusals.push({ status: 429, text: await response.text(), reads: [] });
    waitedMs += waitMs;
    await client.sleep(waitMs);
    return fetch(url, init);
  };

  async function ask(request: EncodedRequest): Promise<Served> {
    try {
      const { status, text, location, headers } = await sendRequest(caller, request, caller.credentials);
      const isStream = headers.get("content-type")?.startsWith("text/event-stream") === true;
      return { status, text, location, ...(isStream && { isStream }) };
    } catch {
      await waitUntilListening(client, machine, port);
      return { status: 0, text: "" };
    }
  }

  async function send(request: EncodedRequest): Promise<ObservedResponse> {
    const answer = await ask(request);
    // Socket failures are expected: sockets are found by trial and error, and a message may get no reply.
    if ((answer.status === 0 || answer.status >= 400) && !isOnSocket(request.method))
      refusals.push({ ...answer, reads: [] });
    return { ...answer, ...reads.observed() };
  }

  const caller: Caller = {
    client,
    url: `http://${machine}:${port}`,
    port,
    credentials: {},
    refusals,
    fetch,
    ask: (target, body) => ask(jsonRequest(target, body)),
    get: (path) => send(jsonRequest(path)),
    draw: (shape) => drawInput(routeWith(shape), new Map(), (seed += 4)).body,
    exchanges,
    useIds(routes, sources) {
      const same = new Set(routes);
      linked = new Map(
        withIdSources(routes, sources).flatMap((each) => (same.has(each) ? [] : [[each.label, each]])),
      );
      ids = new KnownIds();
      for (const { route, ...each } of exchanges)
        ids.learn({ ...each, route: linked.get(route.label) ?? unlinked.get(route.label) ?? route });
    },
    async call(given, shape) {
      unlinked.set(given.label, given);
      const route = withShape(linked.get(given.label) ?? given, shape);
      // Count crashes separately for each source of ids, because a made-up id may be what crashed the
      // program.
      const request = [given.label, ...(route.idKinds?.keys() ?? [])].join();
      const silent = silences.get(request) ?? 0;
      if (silent >= SILENCES_MAX) return { status: 0, text: "", reads: [] };
      const operation = String((seed += 4));
      const drawn = drawInput(route, new Map(), seed);
      // A DELETE uses the resource from the last request, since older ones may have been deleted along with
      // their parents.
      const isOnTrial = route.method === "DELETE" && route.idKinds !== undefined;
      const input = ids.fill(route, drawn, (isOnTrial && exchanges.at(-1)?.operation) || operation);
      const { method, target, headers, body } = encodeRequest(route, input);
      const key =
        method === "GET" || isOnSocket(method) ? {} : { [IDEMPOTENCY_KEY]: idempotencyKeyOf(operation) };
      const isWatched = shape && body !== null && route.procedure === undefined && !isOnSocket(method);
      const [watched, queries] = [client.watchChanges?.(), client.watchQueries?.()];
      const answer = decoded(
        route,
        await send({ method, target, headers: { ...key, ...headers }, body: isWatched ? body + MARK : body }),
      );
      if (answer.status === 0) silences.set(request, silent + (answer.reads.length > 0 ? 0.25 : 1));
      const changes = watched?.() ?? [];
      const exchange: Explored = {
        operation,
        route,
        input,
        path: pathOf(route, input),
        startMs: 0,
        endMs: 0,
        status: answer.status,
        body: jsonOf(answer.text),
        drawn,
        answer,
        queries: queries?.() ?? [],
        hasWritten: method !== "GET" && hasEffect(route.label, changes, ofReads),
      };
      exchanges.push(exchange);
      ids.learn(exchange);
      if (method === "GET" && isAccepted(answer)) ofReads.push(changes);
      const isForm = method !== "GET" && isFormRedirect(answer);
      return isForm && hasEffectInDatabase(route.label, changes, ofReads)
        ? { ...answer, status: 200 }
        : answer;
    },
  };
  return caller;
}

function decoded({ procedure }: Route, answer: ObservedResponse): ObservedResponse {
  if (procedure === undefined || answer.status === 0) return answer;
  const { status, body } = procedure.decode(answer.status, jsonOf(answer.text));
  return { ...answer, status, text: JSON.stringify(body) };
}

/** Picks at most `countMax` evenly spaced items, for when sending every request would take too long. */
export const sample = <T>(all: readonly T[], countMax: number): T[] =>
  all.filter((_, at) => at % Math.ceil(all.length / countMax) === 0);
