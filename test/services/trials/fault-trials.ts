/** Builds what the judge of partial failures reads, from plain effects. */
import type { Data } from "../../../sim/engine/contract/history.ts";
import { WALL_START_MS } from "../../../sim/engine/world/clocks/machine-clock.ts";
import type { LiveCall } from "../../../sim/services/calls/live-call.ts";
import type { Effect } from "../../../sim/services/stores/effect.ts";
import type { Attempt } from "../../../sim/services/trials/faults/attempt.ts";
import { diffOf } from "../../../sim/services/trials/faults/effect-diff.ts";
import { breaksSomething } from "../../../sim/services/trials/faults/points.ts";
import type { TrialResponse, Observation } from "../../../sim/services/trials/observation.ts";
import { Variation } from "../../../sim/services/trials/outcome.ts";
import { added, removed } from "./race-data.ts";

type Row = Effect["row"];

export const NOW = new Date(WALL_START_MS).toISOString();
export const TOMORROW = new Date(WALL_START_MS + 86_400_000).toISOString();

export const changed = (table: string, before: Row, after: Row): Effect[] => [
  removed(table, { id: 1, ...before }),
  added(table, { id: 1, ...before, ...after }),
];
export const sent = (path: string, body: Data = {}, count = 1): Effect => ({
  machine: "out",
  table: `POST ${path}`,
  row: { path, body },
  keyFields: [],
  count,
});

export function answer(status: number, body: Data = {}, more?: Partial<TrialResponse>): TrialResponse {
  const request = { id: "r1", client: "A", atMs: 0, f: "f", key: "k1", input: null };
  const isAccepted = status >= 200 && status < 400;
  return {
    request,
    operation: "A#1",
    input: null,
    status,
    isAccepted,
    output: { body },
    body,
    tookMs: 1,
    ...more,
  };
}

interface Exchange {
  readonly from?: string;
  readonly method?: string;
  readonly body?: Data;
  readonly headers?: Record<string, string>;
  readonly answer?: Data;
  readonly fate?: string;
}

export function httpCall(path: string, exchange: Exchange = {}): LiveCall {
  const { from = "api", method = "POST", headers = {}, fate = "answered" } = exchange;
  const [kind, body] = [`${method} ${path}`, JSON.stringify(exchange.body ?? {})];
  const text = JSON.stringify(exchange.answer ?? {});
  return {
    from,
    to: from === "api" ? "out" : "api",
    sentAt: { timeUs: 0, order: 0 },
    end: { fate },
    request: {
      protocol: "http",
      kind,
      summary: `${kind} ${body}`,
      headers,
      body,
      access: { reads: [], writes: [path] },
    },
    answer: { status: "200", summary: text, body: text },
  } as unknown as LiveCall;
}

export function seen(effects: readonly Effect[], more?: Partial<Observation>): Observation {
  const calls = effects
    .filter(({ machine }) => machine === "out")
    .map(({ row }) => httpCall(row["path"] as string, { body: row["body"] as Data }));
  const order = { kind: "sequence", requests: [0] } as const;
  return {
    order,
    answers: [answer(200)],
    effects,
    reads: [],
    calls,
    crash: null,
    aliases: new Map(),
    isAsOrdered: true,
    ...more,
  };
}

export interface Story extends Partial<Omit<Attempt, "first" | "retry">> {
  /** The effects without the fault, and after each call of that run. */
  readonly whole: readonly Effect[];
  readonly steps?: readonly (readonly Effect[])[];
  /** What happens without any request. */
  readonly idle?: readonly Effect[];
  readonly usual?: Partial<Observation>;
  /** The effects with it, and the answer. Default: 500. */
  readonly left: readonly Effect[];
  readonly status?: number;
  readonly more?: Partial<Observation>;
  /** All effects after the retry, and its answer. */
  readonly retry?: readonly [readonly Effect[], number];
  /** The tables that a read shows. */
  readonly shown?: readonly string[];
  readonly critical?: readonly string[];
}

export function attemptOf(story: Story): Attempt {
  const {
    whole,
    steps = [],
    idle = [],
    usual,
    left,
    status = 500,
    more,
    retry,
    shown = [],
    critical = [],
    ...rest
  } = story;
  const { fault = "error" } = rest;
  const variation = new Variation(() => true);
  function observed(effects: readonly Effect[], statuses: number[], others?: Partial<Observation>) {
    const rows = effects
      .filter(({ table }) => shown.includes(table))
      .map(({ table, count, row }) => ({ [`${table}${count}`]: { ...row, table, id: 0 } }));
    const answers = statuses.map((each) => answer(each));
    return variation.outcomeOf(seen(effects, { answers, reads: [answer(200, rows)], ...others }));
  }
  const [all, none] = [observed(whole, [200], usual), observed(idle, [])];
  const stageOf = (outcome: typeof all) => ({
    seen: outcome.observation,
    diff: diffOf(
      outcome,
      { all, none, beside: none, steps: steps.map((effects) => observed(effects, [200])) },
      {
        isProvider: (machine) => machine === "out",
        isCritical: (table) => critical.includes(table),
        hasFault: breaksSomething(fault),
        isControlInDoubt: fault === "slow-worker",
      },
    ),
  });
  return {
    hit: null,
    hitsProvider: false,
    identity: undefined,
    isReordered: false,
    isAcknowledged: status < 400,
    isUnreadable: false,
    isObservable: stageOf(all).diff.unlikeNone !== null,
    first: stageOf(observed(left, [status], more)),
    retry: retry === undefined ? null : stageOf(observed(retry[0], [status, retry[1]])),
    waitedMs: 100_000,
    ...rest,
    fault,
  };
}
