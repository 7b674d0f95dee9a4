/** Observations of pairs of requests, as plain data. */
import type { CallProtocol } from "../../../sim/engine/contract/call.ts";
import type { Data } from "../../../sim/engine/contract/history.ts";
import type { LiveCall } from "../../../sim/services/calls/live-call.ts";
import { Secrets } from "../../../sim/engine/text/secrets.ts";
import { ResultRows, sqlRequest } from "../../../sim/services/databases/sql/describe-sql.ts";
import type { Effect } from "../../../sim/services/stores/effect.ts";
import type { TrialResponse, Observation } from "../../../sim/services/trials/observation.ts";

type Row = Effect["row"];

export const added = (table: string, row: Row): Effect => ({
  machine: "db",
  table,
  row,
  keyFields: ["id"],
  count: 1,
});
export const removed = (table: string, row: Row): Effect => ({ ...added(table, row), count: -1 });
export const changed = (before: Row, after: Row): Effect[] => [
  removed("items", { id: 1, ...before }),
  added("items", { id: 1, ...after }),
];

export function answer(status: number, body: Data = {}, user = 1): TrialResponse {
  const request = { id: "r1", client: "c1", atMs: 0, f: "POST /a", key: "k1", input: null, user };
  const isAccepted = status >= 200 && status < 400;
  return { request, operation: "A#1", input: null, status, isAccepted, output: body, body, tookMs: 10 };
}

let callCount = 0;

const NO_SECRETS = new Secrets();
export const actionOf = (sql: string) => sqlRequest("postgres", sql, [], NO_SECRETS).action;

/** Creates a database call, which counts as later than all calls created before it. */
export function call(
  activity: string,
  kind: string,
  {
    from = "api",
    protocol = "postgres",
    reads = [],
    writes = [],
    status = "OK",
    body = "",
    line = 1,
  }: Partial<{
    from: string;
    protocol: CallProtocol;
    reads: string[];
    writes: string[];
    status: string;
    body: string;
    line: number;
  }> = {},
): LiveCall {
  const at = { timeUs: 0, event: 0, order: ++callCount };
  const stack = [{ file: "api.mjs", line, column: 1, function: null }];
  return {
    from,
    to: "db",
    connection: 1,
    isEncrypted: false,
    activity,
    evidence: "certain",
    transaction: null,
    origin: { operation: activity, parent: null, stack, order: at.order, isInLibrary: false },
    request: { protocol, kind, summary: kind, access: { reads, writes }, action: actionOf(kind) },
    answer: { ...new ResultRows().answer(status, body), isError: status !== "OK", summary: body, body },
    sentAt: at,
    receivedAt: at,
    answeredAt: at,
    end: { at, fate: "answered", problem: null },
  };
}

export const WRITE = call("A#1", "POST /a", { from: "clients", protocol: "http", writes: ["/a"] });

export function seen(
  answers: readonly (TrialResponse | number)[],
  effects: readonly Effect[],
  more?: Partial<Observation>,
): Observation {
  return {
    order: { kind: "overlap", first: 0, at: 0 },
    answers: answers.map((each, at) => ({
      ...(typeof each === "number" ? answer(each) : each),
      operation: at === 0 ? "A#1" : "B#2",
    })),
    effects,
    reads: [],
    calls: [WRITE],
    crash: null,
    aliases: new Map(),
    isAsOrdered: true,
    ...more,
  };
}
