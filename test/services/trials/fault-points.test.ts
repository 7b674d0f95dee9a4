/** Which calls of a request get which faults. */
import { expect, test } from "vitest";
import type { LiveCall } from "../../../sim/services/calls/live-call.ts";
import { arm } from "../../../sim/services/trials/faults/arm.ts";
import {
  type Fault,
  isOfJournal,
  isSamePoint,
  isWrite,
  pointsOf,
  writesTo,
} from "../../../sim/services/trials/faults/points.ts";
import type { Effect } from "../../../sim/services/stores/effect.ts";
import type { Site } from "../../../sim/services/trials/site.ts";
import { added, call, seen } from "./race-data.ts";
import { scriptedSite } from "./scripted-site.ts";

/**
 * `r t` reads the table t, and `w t` writes it. A third word is `worker`, or another machine. The client gets
 * its `answer` at the end, or there.
 */
function faultsOf(...steps: string[]): string[] {
  const request = call("A#1", "POST /a", { from: "clients", protocol: "http" });
  let transaction: string | null = null;
  const calls = (steps.includes("answer") ? steps : [...steps, "answer"]).flatMap((step): LiveCall[] => {
    const [verb, table = "", other] = step.split(" ");
    const made = call("A#1", step, {
      reads: verb === "r" ? [table] : [],
      writes: verb === "w" ? [table] : [],
    });
    if (verb === "answer") {
      request.answeredAt = { ...made.sentAt, timeUs: -1 };
      return [];
    }
    if (verb === "begin") transaction = "1";
    if (other !== undefined)
      return [{ ...made, ...(other === "worker" ? { activity: other } : { to: other }) }];
    const own = { ...made, transaction };
    if (verb === "commit") transaction = null;
    return [own];
  });
  const observed = seen([200], [added("a", { id: 1 }), added("ignored", { id: 1 })], {
    calls: [request, ...calls],
  });
  return pointsOf(scriptedSite({}), observed, (table) => table === "ignored").map(
    ({ at, faults }) => `${at.isLate ? "late " : ""}${at.name} #${at.nth}: ${faults.join(" ")}`,
  );
}

const DURABLE = "lost-request lost-answer slow kill";

test("each database write of a request is tested with every fault, except SIGTERM, which only the first write gets", () => {
  expect(faultsOf("r a", "r b", "w a", "w b")).toEqual([
    "db r a #0: error lost-request",
    "db r b #0: error",
    `db w a #0: error ${DURABLE} sigterm`,
    `db w b #0: error ${DURABLE}`,
  ]);
});

test("in a transaction, faults that can leave data stored are injected only at the commit", () => {
  expect(faultsOf("begin", "w a", "w b", "commit")).toEqual([
    "db w a #0: error lost-request",
    "db w b #0: error deadlock",
    `db commit after w b #0: ${DURABLE} sigterm`,
  ]);
  expect(faultsOf("begin", "r a", "commit")).toEqual(["db r a #0: error lost-request"]);
});

test("a single call that contains begin, update and commit gets the same faults as a committed write", () => {
  const sql = "begin; update a set n = 1; commit";
  expect(pointsIn(() => [made(sql, { writes: ["a"] })], [ROW])).toEqual([`db ${sql}: ${DURABLE} sigterm`]);
});

test("in a loop, faults are injected only at the first read and the first two writes", () => {
  const names = faultsOf("r a", "w a", "r a", "w a", "r a", "w a").map((point) => point.split(":")[0]);
  expect(names).toEqual(["db r a #0", "db w a #0", "db w a #1"]);
});

test("after the response, faults are injected only into calls that change data, plus a kill at the response itself", () => {
  expect(faultsOf("w b", "answer", "r a", "w other", "w ignored", "w a").slice(1)).toEqual([
    "response #0: kill sigterm",
    `late db w a #0: error ${DURABLE}`,
  ]);
});

test.each([
  [["begin", "w a", "r a worker", "commit"], true],
  [["begin", "w a", "w q out", "commit", "r a worker"], true],
  [["begin", "w a", "commit", "w q out", "r a worker"], false],
  [["w q out", "begin", "w a", "commit", "r a worker"], false],
  [["begin", "w a", "r b worker", "commit"], false],
  [["begin", "w a", "r a worker", "commit", "r a worker"], false],
])("a request with the calls %j is tested with a delayed background worker: %s", (steps, isEarly) => {
  expect(faultsOf(...steps).some((point) => point.includes("slow-worker"))).toBe(isEarly);
});

const made = (kind: string, options: Parameters<typeof call>[2], rest: Partial<LiveCall> = {}): LiveCall => ({
  ...call("A#1", kind, options),
  ...rest,
});
const sending = (each: LiveCall, request: Partial<LiveCall["request"]>): LiveCall => ({
  ...each,
  request: { ...each.request, ...request },
});
const disk = (kind: string, ...writes: string[]) => made(kind, { protocol: "disk", writes }, { to: "api" });
const file = (path: string, machine = "api", table = "d/"): Effect => ({
  ...added(table, { path }),
  machine,
});
const write = (rest?: Partial<LiveCall>, body = "") => made("w", { writes: ["a"], body }, rest);
const tcp = (body: string, rest?: Partial<LiveCall>) =>
  sending(made("bytes", { protocol: "tcp" }, { to: "out", ...rest }), { body });
const commit = (rest?: Partial<LiveCall>) => made("commit", {}, { transaction: "1", ...rest });
const hook = (kind: string) => made(kind, { from: "out", protocol: "http", writes: ["/h"] }, { to: "api" });
const [ROW, SENT] = [added("a", { id: 1 }), { ...added("mails", {}), machine: "out" }];
const [JOB, ALL] = [{ activity: "job" }, `error ${DURABLE} sigterm`];
const AFTER_ANSWER = "response: kill sigterm";

/** The client gets its answer after all calls, unless `isAnsweredFirst`. */
function pointsIn(
  make: () => LiveCall[],
  effects: Effect[],
  status = 200,
  isAnsweredFirst = false,
): string[] {
  const request = call("A#1", "POST /a", { from: "clients", protocol: "http" });
  const calls = make();
  if (!isAnsweredFirst) request.answeredAt = call("A#1", "answer").sentAt;
  return pointsOf(
    scriptedSite({}),
    seen([status], effects, { calls: [request, ...calls] }),
    (table) => table === "ignored/",
  ).map(({ at, faults }) => `${at.name}: ${faults.join(" ")}`);
}

test.each<[string, () => LiveCall[], Effect[], string[]]>([
  [
    "two files",
    () => [disk("one", "/app/d/x"), disk("two", "d/y")],
    [file("d/x"), file("d/y")],
    ["api one: error", "api two: error kill-before"],
  ],
  ["a file that does not change", () => [disk("one", "d/x")], [file("d/y")], []],
  ["a file of another machine", () => [disk("one", "d/x")], [file("d/x", "db")], []],
  ["an ignored file", () => [disk("one", "d/x")], [file("d/x", "api", "ignored/")], []],
  [
    "SQLite",
    () => [disk("transaction x"), disk("one", "d/x")],
    [{ ...ROW, machine: "api" }],
    ["api transaction x: error"],
  ],
  [
    "a draft that is renamed",
    () => [disk("draft", "d/t"), disk("other", "d/u"), disk("rename in d", "d/t", "d/x")],
    [file("d/x")],
    ["api draft: error"],
  ],
  ["a rename without an effect", () => [disk("draft", "d/t"), disk("rename in d", "d/t", "d/x")], [], []],
  ["a copy", () => [disk("draft", "d/t"), disk("copy", "d/t", "d/x")], [file("d/x")], ["api copy: error"]],
  [
    "a file and a rename",
    () => [disk("one", "d/x"), disk("rename in d", "d/t", "d/y")],
    [file("d/x"), file("d/y")],
    ["api one: error", "api rename in d: kill-before"],
  ],
  [
    "a file and a read",
    () => [disk("one", "d/x"), made("r", { reads: ["a"] })],
    [file("d/x")],
    ["api one: error", "db r: error lost-request"],
  ],
  [
    "a file, a read and a row",
    () => [disk("one", "d/x"), made("r", { reads: ["a"] }), write()],
    [file("d/x"), ROW],
    ["api one: error", "db r: error lost-request kill-before", `db w: ${ALL}`],
  ],
  ["a mail", () => [tcp("EHLO"), tcp("MAIL FROM:<a>")], [SENT], [`out mail: ${ALL}`]],
  ["housekeeping", () => [sending(write(), { isHousekeeping: true })], [ROW], []],
  ["a wait for a lock", () => [made("select pg_advisory_lock(1)", {})], [], []],
  [
    "two webhooks",
    () => [hook("one"), hook("two")],
    [],
    ["out one: webhook-twice webhook-late", "out two: webhook-twice"],
  ],
  ["a late webhook", () => [{ ...hook("one"), ...JOB }], [], [AFTER_ANSWER, "out one: webhook-twice"]],
  ["a call of a store", () => [write({ from: "db" })], [ROW], []],
  ["a call to another program", () => [write({ to: "api" })], [ROW], [`api w: ${DURABLE} sigterm`]],
  ["an encrypted call", () => [write({ isEncrypted: true })], [ROW], [`db w: ${DURABLE} sigterm`]],
  ["a commit without a transaction", () => [write(), commit({ transaction: null })], [ROW], [`db w: ${ALL}`]],
  [
    "a transaction of MySQL",
    () => [sending(write({ transaction: "1" }), { protocol: "mysql" })],
    [ROW],
    ["db w: error deadlock lost-request"],
  ],
  [
    "a transaction of MongoDB",
    () => [sending(write({ transaction: "1" }), { protocol: "mongodb" })],
    [ROW],
    ["db w: error lost-request"],
  ],
  [
    "a job's transaction",
    () => [write({ ...JOB, transaction: "1" }), commit(JOB)],
    [ROW],
    [AFTER_ANSWER, "db w: error deadlock lost-request", `db commit after w: ${DURABLE} sigterm`],
  ],
  ["a job's transaction without an effect", () => [write({ ...JOB, transaction: "1" }), commit(JOB)], [], []],
  ["a poll", () => [write(JOB, "UPDATE 0"), write(JOB, "UPDATE 1")], [ROW], []],
  [
    "a job's call to a provider",
    () => [write({ ...JOB, to: "out" })],
    [SENT],
    [AFTER_ANSWER, `out w: ${ALL}`],
  ],
  ["one without an effect there", () => [write({ ...JOB, to: "out" })], [ROW], []],
])("faults are planned only at calls and file writes that change data: %s", (_, make, effects, expected) => {
  expect(pointsIn(make, effects)).toEqual(expected);
});

test.each([
  [200, "db", true],
  [202, "db", false],
  [200, "out", false],
])("a write after a %i response, sent to %s, is tested with a slow commit: %s", (status, to, isSlow) => {
  const points = pointsIn(() => [write({ to })], [ROW, SENT], status, true);
  expect(points.map((point) => point.includes("slow-commit"))).toEqual([false, isSlow]);
});

test.each([
  ["list", 2],
  ["bull:q:wait", 0],
])("a write to the Redis key %s after the response yields %i fault injection points", (key, count) => {
  expect(pointsIn(() => [made("w", { protocol: "redis", writes: [key] })], [], 200, true)).toHaveLength(
    count,
  );
});

test("recorded calls are correctly classified as writes, as writes to a given table, or as journal file writes", () => {
  const calls = [
    made("call p()", {}),
    made("select f(1)", { reads: ["a"] }),
    made("select 1", {}),
    tcp("EHLO"),
    made("savepoint a", { writes: ["a"] }),
  ];
  expect(calls.map(isWrite)).toEqual([true, false, false, false, false]);
  expect(["A", "s.a", "POST a", "ba"].map((table) => writesTo(write().request, table))).toEqual([
    true,
    true,
    true,
    false,
  ]);
  expect([disk("x-wal"), disk("x"), made("x-wal", {})].map(isOfJournal)).toEqual([true, false, false]);
  const at = { name: "a", nth: 0, isLate: false };
  expect(
    [{}, { name: "b" }, { nth: 1 }, { isLate: true }].map((other) => isSamePoint(at, { ...at, ...other })),
  ).toEqual([true, false, false, false]);
});

const reply = (body: string, connection = 1) => tcp(body, { from: "out", to: "api", connection });

/** Each call is seen twice: 0 is the request of the first, 1 its answer, 2 the request of the second. */
test.each<[string, Fault, [name: string, nth: number, isLate: boolean], LiveCall[], string[]]>([
  ["the request, once", "error", ["db w", 0, false], [write(), write()], ["fail api 0"]],
  ["the answer to the second", "kill", ["db w", 1, false], [write(), write()], ["crash api 3"]],
  ["its own request", "error", ["db w", 0, false], [write(JOB), write()], ["fail api 2"]],
  ["a job, if it is late", "error", ["db w", 0, true], [write(JOB)], ["fail api 0"]],
  [
    "only its own file",
    "error",
    ["api one", 0, true],
    [{ ...disk("one"), ...JOB }, disk("one")],
    ["fail api 2"],
  ],
  ["no journal", "error", ["api x-wal", 0, false], [disk("x-wal")], []],
  [
    "a write before it happens",
    "kill-before",
    ["api one", 0, false],
    [disk("one")],
    ["lost 0", "crash api 0"],
  ],
  [
    "a commit",
    "kill",
    ["db commit after w", 0, false],
    [write({ transaction: "1" }), commit()],
    ["crash api 3"],
  ],
  [
    "the server of a response",
    "kill",
    ["response", 0, false],
    [made("POST /a", { from: "clients" }, { to: "api" })],
    ["crash api 1"],
  ],
  ["nothing that cannot be repeated", "webhook-twice", ["out one", 0, false], [hook("one")], []],
  [
    "the acceptance of a mail",
    "kill",
    ["out mail", 0, false],
    [tcp("MAIL FROM:"), reply("250"), reply("354"), reply("250", 2), tcp("250"), reply("250")],
    ["crash api 10"],
  ],
])(
  "a fault planned for one call of a request is injected at exactly that point: %s",
  (_, fault, [name, nth, isLate], calls, expected) => {
    const site = scriptedSite({});
    const events: string[] = [];
    let step = 0;
    let listener: Parameters<Site["calls"]["listen"]>[0] = () => {};
    site.calls.listen = (each) => ((listener = each), () => {});
    site.driver.inject = (effect, _name, { machine }) => void events.push(`${effect} ${machine} ${step}`);
    arm(site, "A#1", { name, nth, isLate }, fault);
    for (; step < 2 * calls.length; step++)
      listener(calls[step >> 1] as LiveCall, step % 2 === 1, {
        lose: () => events.push(`lost ${step}`),
      } as never);
    expect(events).toEqual(expected);
  },
);
