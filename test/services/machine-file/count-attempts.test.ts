import { expect, test } from "vitest";
import {
  type OperationTry,
  countAttempts,
} from "../../../sim/services/machine-file/tested/count-attempts.ts";
import { inventoryOf, writesOf } from "../../../sim/services/machine-file/tested/writes.ts";
import type { Outcome } from "../../../sim/services/workloads/generated-workload.ts";

const outcomes: Outcome[] = [
  { label: "POST /notes" },
  { label: "POST /users" },
  { label: "POST /get_theme", isWrite: false },
  { label: "POST /mails", isWithoutEffect: true },
  { label: "POST /form", refusal: { status: 302, text: "HTTP 302" } },
  { label: "POST /notes", isExcluded: true },
  { label: "DELETE /notes", isExcluded: true },
  { label: "POST /refunds", hasNoRequest: true },
];
const labels = new Map(
  ["notes", "notes-2", "users", "get_theme", "mails", "form", "enter"].map((name) => [
    name,
    `POST /${name.replace("-2", "")}`,
  ]),
);
/** Only the search for races sends `enter`. */
const planned = [...labels.keys()].filter((name) => name !== "enter");
/** On the wire, a body with a password is a sign-in. */
const accepted = (name: string): OperationTry => ({
  name,
  isWrite: name !== "users",
  hasResult: true,
  hasWorked: true,
  refused: null,
});

function countOf(names: readonly string[]) {
  const known = { labels, inventory: inventoryOf(outcomes), hide: String };
  const { writes, worked, routes } = countAttempts(names.map(accepted), planned, known);
  return {
    count: writes.length,
    workedCount: writes.filter((name) => worked.includes(name)).length,
    others: routes.flatMap(({ request, hasWorked }) => (hasWorked ? [] : request)),
  };
}

test("a run's report counts the write routes that succeeded, as init does, and names those that did not", () => {
  expect(writesOf(outcomes)).toMatchObject({ count: 6, workedCount: 2 });
  expect(countOf([...labels.keys()])).toEqual({
    count: 6,
    workedCount: 2,
    others: ["DELETE /notes", "POST /form", "POST /mails", "POST /refunds"],
  });
});

test("a run that sends only one write request still counts all the service's write routes, with one as working", () => {
  expect(countOf(["notes-2"])).toMatchObject({ count: 6, workedCount: 1 });
});

test("the count of write routes includes the requests that a hand-written operation sends", () => {
  expect(countOf(["own"])).toMatchObject({ count: 7, workedCount: 1 });
});
