/**
 * Implements `sim.fetch`. The `clients` machine sends the request with its own `fetch`, and the script gets a
 * separate `Response`. Only bytes pass between them, because neither may run code while the other is running.
 */
import { tryJson } from "../../engine/text/try-json.ts";
import type { ScriptCall, Settled } from "../../campaign/script/script-calls.ts";
import type { ScriptRun } from "../../campaign/script/script-target.ts";
import type { Data } from "../../engine/contract/history.ts";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import type { OperationAnswer } from "../../engine/contract/workload.ts";
import type { Simulation } from "../../engine/run/simulation.ts";
import { unknownName } from "../../engine/text/suggest.ts";
import { DURATION_MS_MAX } from "../../engine/world/quantities/quantity-text.ts";
import { answerOf, answerOfError, unknownOutcome } from "../machine-file/service-answer.ts";
import { globalObjectOf } from "../nodejs/global-object.ts";
import type { StartedInstance } from "../nodejs/start-instance.ts";
import type { CallMistakes } from "./call-mistakes.ts";
import type { RouteResults } from "./route-results.ts";
import { type ClientCall, RESPONSE_MS, type ScriptClients } from "./script-clients.ts";

/**
 * Capture the real classes now, because during a run the globals are replaced by the simulator's or a
 * program's versions.
 */
const { Request: ScriptRequest, Response: ScriptResponse } = globalThis;

interface Head extends Pick<Response, "status" | "statusText" | "url" | "redirected" | "type"> {
  readonly headers: [string, string][];
  readonly hasBody: boolean;
}

export function createFetch(
  run: ScriptRun,
  clients: ScriptClients,
  mistakes: CallMistakes,
  routes: RouteResults,
): typeof fetch {
  return function fetch(input, init) {
    const request = mistakes.validate(() => new ScriptRequest(input, init));
    const url = new URL(request.url);
    const machine = mistakes.validate(() => machineAt(run.simulation, url.hostname));
    mistakes.addTarget(machine, url);
    function noted(settled: Settled): Settled {
      if ("value" in settled) {
        const isAfterFault = run.faults.all.some(({ startMs }) => startMs * 1000 <= run.loop.kernel.nowUs);
        routes.addResponse(
          `${request.method} ${url.origin}${url.pathname}`,
          (settled.value as Response).status,
          isAfterFault,
        );
      }
      return settled;
    }
    const call: ScriptCall = {
      machine,
      what: `${request.method} ${request.url}`,
      isRead: request.method === "GET",
      isSystemError: (error) => error instanceof TypeError,
      send: (done, { tracked }) =>
        void new ScriptFetch(run, request, (settled) => done(noted(settled))).start(clients, {
          machine,
          tracked,
        }),
    };
    return run.calls.call(call, fetch) as Promise<Response>;
  };
}

/**
 * Resolves a host name to a machine. Throws for an unknown name, so that a typo does not look like a machine
 * that is down.
 */
function machineAt({ world }: Simulation, host: string): string {
  const { names } = world.sockets;
  const machines = world.machines.filter((name) => name !== CLIENTS);
  const found = names.nameOf(names.addressesOf(host)[0] ?? "") ?? host;
  if (machines.includes(found)) return found;
  throw new RangeError(`sim.fetch: the host of the URL: ${unknownName("machines", host, machines)}`);
}

class ScriptFetch {
  private readonly run: ScriptRun;
  private readonly request: Request;
  private readonly done: (settled: Settled) => void;
  /** Callbacks queued until the script next runs. */
  private readonly inbox: (() => void)[] = [];
  private readonly aborter = new AbortController();
  private client: StartedInstance | undefined;
  private body: ReadableByteStreamController | undefined;
  private state: "waiting" | "reading" | "over" = "waiting";
  private endWait: (() => void) | undefined;

  constructor(run: ScriptRun, request: Request, done: (settled: Settled) => void) {
    this.run = run;
    this.request = request;
    this.done = done;
  }

  async start(clients: ScriptClients, target: Pick<ClientCall, "machine" | "tracked">): Promise<void> {
    const { method, url, signal, redirect, integrity, headers } = this.request;
    signal.addEventListener("abort", () => this.abort(signal.reason));
    try {
      const body = this.request.body && Buffer.from(await this.request.arrayBuffer());
      signal.throwIfAborted();
      const init = { method, redirect, integrity, headers: [...headers], body };
      const input = (): Data => ({ method, url, ...(body && { body: dataOf(body.toString(), headers) }) });
      const perform = (client: StartedInstance): Promise<OperationAnswer> =>
        new Promise((resolve) => {
          this.client = client;
          client.atEnd(() => resolve(unknownOutcome(`${CLIENTS} crashed`)));
          client.enter(() => void this.relay(client, url, init).then(resolve));
        });
      const call = {
        ...target,
        f: "fetch",
        key: "",
        deadlineMs: DURATION_MS_MAX,
        input,
        perform,
        isJudged: false,
      };
      clients.send(this.run.simulation.clients, call, ({ error }) => {
        // Report the failure if the `clients` machine went down before the request ended. Otherwise the
        // script already has its result.
        if (error !== null)
          this.tellScript(() => this.fail(new TypeError("fetch failed", { cause: new Error(error) })));
      });
    } catch (error) {
      this.tellScript(() => this.fail(error));
    }
  }

  /** Sends the request and forwards the response to the script. Runs on the `clients` machine. */
  private async relay(client: StartedInstance, target: string, init: RequestInit): Promise<OperationAnswer> {
    try {
      const own = globalObjectOf(client) as typeof globalThis;
      const response = await own.fetch(target, { ...init, signal: this.aborter.signal });
      const { status, statusText, url, redirected, type, headers, body } = response;
      const head = {
        status,
        statusText,
        url,
        redirected,
        type,
        headers: [...headers],
        hasBody: body !== null,
      };
      this.tellScript(() => this.respond(head));
      const chunks: Uint8Array[] = [];
      for await (const chunk of (body ?? []) as AsyncIterable<Uint8Array>) {
        chunks.push(chunk);
        if (chunk.length > 0) this.tellScript(() => this.body?.enqueue(new Uint8Array(chunk)));
      }
      this.tellScript(() => this.finish());
      const text = Buffer.concat(chunks).toString();
      return await answerOf({ status, headers, text: () => text }).catch(() =>
        answerOf({ status, body: text }),
      );
    } catch (error) {
      this.tellScript(() => this.fail(error));
      return answerOfError(error);
    }
  }

  private tellScript(work: () => void): void {
    const { loop } = this.run;
    if (loop.isOver || this.inbox.push(work) > 1) return;
    loop.schedule(RESPONSE_MS, () => {
      this.endWait?.();
      for (const each of this.inbox.splice(0)) if (this.state !== "over" && !loop.isOver) each();
    });
  }

  private respond({ hasBody, headers, ...fields }: Head): void {
    const { loop } = this.run;
    const pull = (): void => {
      this.endWait?.();
      const step = loop.begin(`the body of ${this.request.method} ${this.request.url}`, pull);
      this.endWait = () => loop.end(step);
    };
    const body = hasBody
      ? new ReadableStream({
          type: "bytes",
          start: (controller) => void (this.body = controller),
          pull,
          cancel: (reason) => this.abort(reason),
        })
      : null;
    this.state = "reading";
    // The `Response` constructor rejects statuses above 599, which servers can send.
    const status = Math.min(599, fields.status);
    this.done({ value: withFields(new ScriptResponse(body, { status, headers }), fields) });
  }

  private finish(): void {
    this.state = "over";
    this.body?.close();
    this.body?.byobRequest?.respond(0);
  }

  private fail(error: unknown): void {
    if (this.state === "waiting") this.done({ error });
    else this.body?.error(error);
    this.state = "over";
    this.endWait?.();
  }

  private abort(reason: unknown): void {
    if (this.state === "over") return;
    this.fail(reason);
    const { loop, simulation } = this.run;
    const abort = (): void => this.aborter.abort();
    const { client } = this;
    if (client === undefined) return abort();
    loop.outside(() => {
      if (!client.isOver) simulation.world.machine(CLIENTS).enter(() => client.enter(abort));
    });
  }
}

/** Sets the fields that the `Response` constructor does not accept, on the response and on its clones. */
function withFields(response: Response, fields: object): Response {
  const clone = response.clone.bind(response);
  for (const [name, value] of Object.entries({ ...fields, clone: () => withFields(clone(), fields) }))
    Object.defineProperty(response, name, { value });
  return response;
}

function dataOf(text: string, headers: Headers): Data {
  const json = /\bjson\b/.test(headers.get("content-type") ?? "") ? tryJson(text) : undefined;
  return json === undefined ? text : (json as Data);
}
