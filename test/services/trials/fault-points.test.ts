/** Which calls of a request get which faults. */
import { expect, test } from "vitest";
import type { LiveCall } from "../../../sim/services/calls/live-call.ts";
import { pointsOf } from "../../../sim/services/trials/faults/points.ts";
import { added, call, seen } from "./race-data.ts";
import { scriptedSite } from "./scripted-site.ts";

/** `r t` reads the table t, and `w t` writes it. A third word is `worker`, or another machine. The client gets its `answer` at the end, or there. */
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
    if (verb === "begin" || verb === "commit")
      made.request = { ...made.request, edge: verb === "begin" ? "begin" : "end" };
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

test("a write gets all faults, and only the first gets SIGTERM", () => {
  expect(faultsOf("r a", "r b", "w a", "w b")).toEqual([
    "db r a #0: error lost-request",
    "db r b #0: error",
    `db w a #0: error ${DURABLE} sigterm`,
    `db w b #0: error ${DURABLE}`,
  ]);
});

test("in a transaction only the commit lasts, and the last write may deadlock", () => {
  expect(faultsOf("begin", "w a", "w b", "commit")).toEqual([
    "db w a #0: error lost-request",
    "db w b #0: error deadlock",
    `db commit after w b #0: ${DURABLE} sigterm`,
  ]);
  expect(faultsOf("begin", "r a", "commit")).toEqual(["db r a #0: error lost-request"]);
});

test("of a loop, one read and two writes are tried", () => {
  const names = faultsOf("r a", "w a", "r a", "w a", "r a", "w a").map((point) => point.split(":")[0]);
  expect(names).toEqual(["db r a #0", "db w a #0", "db w a #1"]);
});

test("work after the answer counts if it makes an effect, and the process may end before it", () => {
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
])("in %j a worker may come before the commit: %s", (steps, isEarly) => {
  expect(faultsOf(...steps).some((point) => point.includes("slow-worker"))).toBe(isEarly);
});
