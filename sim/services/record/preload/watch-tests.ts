/** Records each request of a test run, with its test name, time, environment variables and stored state. */
import { subscribe } from "node:diagnostics_channel";
import { ClientRequest } from "node:http";
import { threadId } from "node:worker_threads";
import type { SessionSettings } from "../events.ts";
import { markOf } from "../keep-file.ts";
import type { EventLog } from "./event-log.ts";
import type { Hooks } from "./hooks.ts";
import { watchHono } from "./watch-hono.ts";
import type { BeginRequest } from "./watch-requests.ts";
import { type Runner, watchRunner } from "./watch-runner.ts";
import { StateWatcher } from "./watch-states.ts";
import { watchMockedFetch } from "./watch-fetch.ts";

/** Captured before a test can mock them or the recorder wraps them. */
const [now, env] = [Date.now.bind(Date), process.env];
/** Recorder pauses shorter than this will not make a test time out, so its timeout is not extended. */
const PAUSE_MS = 100;

/**
 * Logs which test sends each request, since a service in another process cannot know. Browser requests are
 * matched by time only.
 */
function watchSending(log: EventLog, hooks: Hooks, runner: Runner): void {
  function note(sent?: { readonly method: string; readonly path: string }): void {
    const test = runner.test();
    if (test === undefined) return;
    log.open();
    const request = sent === undefined ? "" : `${sent.method} ${sent.path}`;
    log.note({ type: "test", step: "send", pid: process.pid, test, request, atMs: now() });
  }
  hooks.before(ClientRequest.prototype, "onSocket", (_, request: ClientRequest) => note(request));
  subscribe("undici:request:create", (message) =>
    hooks.safely(() => note((message as { request: ClientRequest }).request)),
  );
  // A Playwright worker sends a message for each step, which shows when each test is running.
  hooks.before(process, "send", () => env["TEST_WORKER_INDEX"] !== undefined && note());
}

export function watchTests(
  log: EventLog,
  hooks: Hooks,
  settings: SessionSettings,
): { begin: BeginRequest; states: StateWatcher } {
  const thread = `${process.pid}-${threadId}`;
  const servers = new WeakMap<object, string>();
  /** Maps the id of each in-flight request to its server. */
  const open = new Map<string, string>();
  let [count, lastVariables] = [0, ""];
  let unwatchFetch: (() => void) | undefined;
  const runner = watchRunner(hooks, (realm) => watchHono(realm, hooks, (...given) => begin(...given)));
  const states = new StateWatcher(log, settings, () => {
    const fromMs = now();
    const isRecording = log.waitForCopies();
    if (now() - fromMs > PAUSE_MS) runner.excuse(now() - fromMs);
    return isRecording;
  });
  watchSending(log, hooks, runner);

  /**
   * Returns the environment if it has changed. Tests set variables in config and setup files, which the
   * simulator does not run.
   */
  function changedVariables(): Record<string, string | null> | undefined {
    const all = Object.entries(runner.realm().process.env).map(
      ([name, value]) => [name, String(value)] as const,
    );
    if (lastVariables === (lastVariables = all.join())) return undefined;
    return Object.fromEntries(
      all.map(([name, value]) => [name, settings.shell.includes(markOf(name, value)) ? null : value]),
    );
  }

  const begin: BeginRequest = (handler, port) => {
    const id = `${thread} ${++count}`;
    const server = servers.get(handler) ?? id;
    const isBesideAnother = [...open.values()].some((other) => other !== server);
    servers.set(handler, server);
    if (open.size === 0)
      unwatchFetch = watchMockedFetch(runner.realm(), (call) =>
        log.note({ type: "call", call: { ...call, atMs: now() } }),
      );
    open.set(id, server);
    const [test, variables, atMs] = [runner.test(), changedVariables(), now()];
    // A mocked `Date.now` may return a `Date` object.
    const clockMs = runner.realm().Date.now()?.valueOf() || atMs;
    log.open();
    log.note({
      type: "test",
      step: "begin",
      id,
      server,
      port,
      isBesideAnother,
      test,
      variables,
      atMs,
      clockMs,
    });
    return {
      ready: states.begin(id, port !== 0),
      end(exchange, parameters = []) {
        states.end(id);
        if (open.delete(id) && exchange)
          log.note({ type: "test", step: "end", id, exchange, parameters, atMs: now() });
        if (open.size === 0) unwatchFetch?.();
      },
    };
  };
  return { begin, states };
}
