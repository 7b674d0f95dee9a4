import { describe, expect, test } from "vitest";
import type { Operation } from "../../../sim/engine/contract/history.ts";
import { addedToOneKey } from "../../../sim/cache/validation/lost-writes.ts";

const SETTLE_US = 1000;

function operation(
  callUs: number,
  client: string,
  kind: Operation["kind"],
  value: string | null,
  more: Partial<Operation> = {},
): Operation {
  return {
    id: `${client}@${callUs}`,
    client,
    machine: "n1",
    kind,
    key: "set",
    value,
    ttlMs: null,
    callUs,
    returnUs: callUs + 5,
    deadlineUs: callUs + 100,
    result: "ok",
    error: null,
    ...more,
  };
}
const swap = (callUs: number, client: string, expected: string, value: string, more = {}): Operation =>
  operation(callUs, client, "compareAndSet", value, { expected, effect: "wrote", ...more });
const read = (callUs: number, client: string, value: string): Operation =>
  operation(callUs, client, "get", value);
const write = (callUs: number, client: string, value: string, more = {}): Operation =>
  operation(callUs, client, "set", value, more);

describe("counting lost additions to a set stored in one key", () => {
  test("counts no loss when each write builds on the previous value", () => {
    const history = [swap(10, "a", "empty", "x"), swap(20, "b", "x", "y"), read(SETTLE_US, "z", "y")];
    expect(addedToOneKey(history, SETTLE_US)).toEqual({ acknowledged: 2, lost: 0 });
  });

  test("counts the additions on the losing side of a partition as lost", () => {
    const history = [
      swap(10, "a", "empty", "x"),
      swap(20, "a", "x", "left1"),
      swap(30, "a", "left1", "left2"),
      swap(20, "b", "x", "right"),
      read(SETTLE_US, "z", "right"),
    ];
    expect(addedToOneKey(history, SETTLE_US)).toEqual({ acknowledged: 4, lost: 2 });
  });

  test("counts a lost update when two clients read before either writes", () => {
    const history = [
      read(10, "a", "empty"),
      read(11, "b", "empty"),
      write(20, "a", "x"),
      write(30, "b", "y"),
      read(SETTLE_US, "z", "y"),
    ];
    expect(addedToOneKey(history, SETTLE_US)).toEqual({ acknowledged: 2, lost: 1 });
  });

  test("counts an indeterminate write as neither acknowledged nor lost", () => {
    const unanswered = { result: "indeterminate", effect: undefined } as const;
    const history = [
      swap(10, "a", "empty", "x"),
      swap(20, "b", "x", "y", unanswered),
      swap(40, "c", "y", "w"),
      read(SETTLE_US, "z", "w"),
    ];
    expect(addedToOneKey(history, SETTLE_US)).toEqual({ acknowledged: 2, lost: 0 });
  });

  test("ignores a failed compare-and-set and a failed write", () => {
    const history = [
      swap(10, "a", "empty", "x"),
      swap(20, "b", "empty", "y", { effect: "found", found: "x" }),
      write(30, "c", "w", { result: "fail", error: "unavailable" }),
      read(SETTLE_US, "z", "x"),
    ];
    expect(addedToOneKey(history, SETTLE_US)).toEqual({ acknowledged: 1, lost: 0 });
  });

  test("counts all additions as lost when there is no final value", () => {
    expect(addedToOneKey([swap(10, "a", "empty", "x")], SETTLE_US)).toEqual({ acknowledged: 1, lost: 1 });
  });
});
