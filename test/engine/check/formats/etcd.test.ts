import { expect, test } from "vitest";
import { check } from "../check-text.ts";

const EMPTY = { LeaseGrant: null, LeaseRevoke: null, Range: null, Txn: null, Defragment: null };

const range = (key: string, more: object = {}) => ({
  ...EMPTY,
  Type: "range",
  Range: { Start: key, End: "", Limit: 0, Revision: 0, ...more },
});
const step = (type: string, Key: string, value = "", LeaseID = 0) => ({
  Type: `${type}-operation`,
  Range: { Start: type === "range" ? Key : "", End: "", Limit: 0 },
  Put: { Key, Value: { Value: value }, LeaseID },
  Delete: { Key },
});
const txn = (OperationsOnSuccess: object[], more: object = {}) => ({
  ...EMPTY,
  Type: "txn",
  Txn: { Conditions: null, OperationsOnSuccess, OperationsOnFailure: null, ...more },
});
const put = (key: string, value: string, lease?: number) => txn([step("put", key, value, lease)]);

type Pair = [key: string, value: string, revision: number, version?: number];

const found = (Revision: number, ...pairs: Pair[]) => ({
  Range: {
    KVs: pairs.map(([Key, value, ModRevision, Version]) => ({
      Key,
      Value: { Value: value },
      ModRevision,
      Version,
    })),
    Count: pairs.length,
  },
  Revision,
});
const among = (Count: number, { Range, Revision }: ReturnType<typeof found>) => ({
  Range: { ...Range, Count },
  Revision,
});
const done = (Revision: number, more: object = {}) => ({
  Txn: { Failure: false, Results: [{ KVs: null, Count: 0, Deleted: 0 }], ...more },
  Revision,
});
const failed = { Txn: null, Revision: 0, Error: "context deadline exceeded" };

/** One operation after the other unless an entry says when it was called and returned. */
function report(...operations: [input: object, output: object, call?: number, ended?: number][]): string {
  return operations
    .map(([Input, Output, call, ended], place) => {
      const Call = call ?? place * 10;
      return JSON.stringify({ ClientId: place, Input, Call, Output, Return: ended ?? Call + 5 }, null, 2);
    })
    .join("\n");
}

const verdictOf = async (...operations: Parameters<typeof report>) => {
  const checked = await check(report(...operations));
  return typeof checked === "string" ? checked : checked.verdict;
};

test("an etcd range response must have the revision and values current at its time", async () => {
  const written = [put("x", "1"), done(2)] as [object, object];
  expect(await verdictOf(written, [range("x"), found(2, ["x", "1", 2])])).toBe("linearizable");
  expect(await verdictOf(written, [range("x"), found(2)])).toBe("violation");
  expect(await verdictOf(written, [range("x"), found(3, ["x", "1", 2])])).toBe("violation");
  const all = range("a", { End: "z", Limit: 1 });
  const more = [put("y", "2"), done(3)] as [object, object];
  expect(await verdictOf(written, more, [all, among(2, found(3, ["x", "1", 2]))])).toBe("linearizable");
  expect(await verdictOf(written, more, [all, among(2, found(3, ["y", "2", 3]))])).toBe("violation");
});

test("an etcd transaction whose conditions hold must take its success branch", async () => {
  const Conditions = [{ Key: "x", ExpectedRevision: 2 }];
  const guarded = txn([step("put", "x", "2")], { Conditions, OperationsOnFailure: [step("range", "x")] });
  const pair = { Key: "x", Value: { Value: "1" }, ModRevision: 2 };
  const refused = done(2, { Failure: true, Results: [{ KVs: [pair], Count: 1, Deleted: 0 }] });
  expect(await verdictOf([put("x", "1"), done(2)], [guarded, done(3)])).toBe("linearizable");
  expect(await verdictOf([put("x", "1"), done(2)], [guarded, refused])).toBe("violation");
});

test("revoking an etcd lease deletes its keys, even with a 19-digit lease id", async () => {
  const LeaseID = "7587890123456789012";
  const text = report(
    [{ ...EMPTY, Type: "leaseGrant", LeaseGrant: { LeaseID } }, { Revision: 1 }],
    [txn([{ ...step("put", "x", "1"), Put: { Key: "x", Value: { Value: "1" }, LeaseID } }]), done(2)],
    [{ ...EMPTY, Type: "leaseRevoke", LeaseRevoke: { LeaseID } }, { Revision: 3 }],
    [range("x"), found(3)],
  ).replaceAll(`"${LeaseID}"`, LeaseID);
  expect(await check(text)).toMatchObject({ verdict: "linearizable", model: "etcd" });
});

test("a failed etcd request is accepted as applied only if a revision is otherwise unaccounted for", async () => {
  const lost = [put("x", "2"), failed] as [object, object];
  const first = [put("x", "1"), done(2)] as [object, object];
  expect(await verdictOf(first, lost, [range("x"), found(2, ["x", "1", 2])])).toBe("linearizable");
  expect(await verdictOf(first, lost, [range("x"), found(3, ["x", "2", 3])])).toBe("linearizable");
  expect(await verdictOf(first, lost, [put("y", "3"), done(3)], [range("x"), found(3, ["x", "2", 3])])).toBe(
    "violation",
  );
});

test("etcd watch events determine which failed requests took effect", async () => {
  const operations = report(
    [put("x", "1"), done(2)],
    [txn([step("delete", "x")]), failed],
    [txn([step("delete", "y")]), failed],
    [put("z", "3"), done(4)],
  );
  const watched = (key: string) =>
    JSON.stringify({
      Request: {},
      Responses: [{ Events: [{ Type: "delete-operation", Key: key, Revision: 3 }] }],
    });
  expect(await check(`${operations}\n${watched("x")}`)).toMatchObject({ verdict: "linearizable" });
  // Nobody had written it.
  expect(await check(`${operations}\n${watched("y")}`)).toMatchObject({ verdict: "violation" });
});

test("reads the older etcd report format, with merged operation fields and empty errors", async () => {
  const OperationsOnSuccess = [{ Type: "put", Key: "x", Value: { Value: "1", Hash: 0 }, LeaseID: 0 }];
  const old = { Type: "txn", Txn: { OperationsOnSuccess } };
  const listed = {
    Type: "txn",
    Txn: { OperationsOnSuccess: [{ Type: "range", Key: "", WithPrefix: true }] },
  };
  const none = { Txn: { Results: [{ KVs: [], Count: 0 }] }, Revision: 1, Err: null };
  expect(await verdictOf([old, { Txn: null, Revision: 0, Err: {} }], [listed, none])).toBe("linearizable");
  expect(await verdictOf([old, { ...done(2), Err: null }], [listed, none])).toBe("violation");
});

test("rejects an etcd operation without an Output field", async () => {
  expect(await check(JSON.stringify({ ClientId: 1, Input: range("x"), Call: 1, Return: 2 }))).toBe(
    "1: no Output field (etcd's response)",
  );
});

test("compares long etcd values by hash, and rejects an unknown request type with its line", async () => {
  const long = "a value with more than twenty characters";
  const read = { Range: { KVs: [{ Key: "x", Value: { Hash: 560_566_448 }, ModRevision: 2 }], Count: 1 } };
  const checked = await verdictOf([put("x", long), done(2)], [range("x"), { ...read, Revision: 2 }]);
  expect(checked).toBe("linearizable");
  const odd = { ...EMPTY, Type: "watch" };
  expect(await verdictOf([range("x"), found(1)], [odd, {}])).toMatch(
    /^\d+: Input\.Type: expected range, txn, .*got "watch"$/,
  );
});

test("an etcd history is linearizable when a failed put explains a new revision with an unchanged value", async () => {
  const before: [object, object][] = [
    [put("x", "1"), done(2)],
    [put("x", "1"), failed],
  ];
  expect(await verdictOf(...before, [range("x"), found(3, ["x", "1", 3])])).toBe("linearizable");
  expect(await verdictOf(...before, [range("x"), found(3, ["x", "2", 3])])).toBe("violation");
});

test("an etcd read of a past revision is accepted, and a read of a future one is a violation", async () => {
  const before: [object, object][] = [
    [put("x", "1"), done(2)],
    [put("x", "2"), done(3)],
  ];
  expect(await verdictOf(...before, [range("x", { Revision: 2 }), found(3, ["x", "1", 2])])).toBe(
    "linearizable",
  );
  expect(await verdictOf(...before, [range("x", { Revision: 4 }), found(3, ["x", "2", 3])])).toBe(
    "violation",
  );
});

type Operations = Parameters<typeof report>;

/** Revision 2 holds x, revision 3 holds x and y, and revision 5 holds a new x alone. */
const CHANGES: Operations = [
  [put("x", "1"), done(2)],
  [put("y", "2"), done(3)],
  [put("x", "3"), done(4)],
  [txn([step("delete", "y")]), done(5, { Results: [{ Deleted: 1 }] })],
];
const listAt = (Revision: number, more: object = {}) => range("a", { End: "z", Revision, ...more });

test.each([
  ["a wrong value", listAt(2), found(5, ["x", "3", 2])],
  ["a wrong revision of a key", listAt(3), found(5, ["x", "1", 3], ["y", "2", 3])],
  ["the current data", range("x", { Revision: 3 }), found(5, ["x", "3", 4])],
  ["a missing key", listAt(3), found(5, ["x", "1", 2])],
  ["an extra key", listAt(2), found(5, ["x", "1", 2], ["y", "2", 3])],
  ["a key in the empty store", listAt(1), found(5, ["x", "1", 2])],
])("an etcd read of a past revision that returns %s is a violation", async (_, request, response) => {
  expect(await verdictOf(...CHANGES, [request, response])).toBe("violation");
});

test("etcd reads of past revisions may come in any order, but must agree with each other", async () => {
  const reads: Operations = [
    [listAt(4), found(5, ["x", "3", 4], ["y", "2", 3])],
    [listAt(1), found(5)],
    [listAt(3), found(5, ["x", "1", 2], ["y", "2", 3])],
    [listAt(3, { Limit: 1 }), among(2, found(5, ["x", "1", 2]))],
    [range("y", { Revision: 2 }), found(5)],
  ];
  expect(await verdictOf(...CHANGES, ...reads)).toBe("linearizable");
  expect(await verdictOf(...CHANGES, ...reads, [listAt(3), found(5)])).toBe("violation");
});

test("a read of a past revision decides between orders of failed etcd requests that end in the same state", async () => {
  const before: Operations = [
    ...CHANGES.slice(0, 2),
    [txn([step("delete", "x")]), failed],
    [txn([step("delete", "y")]), failed],
    [listAt(0), found(5)],
  ];
  const onlyX: Operations[number] = [range("x", { Revision: 4 }), found(5, ["x", "1", 2])];
  const onlyY: Operations[number] = [range("y", { Revision: 4 }), found(5, ["y", "2", 3])];
  expect(await verdictOf(...before, onlyX)).toBe("linearizable");
  expect(await verdictOf(...before, onlyY)).toBe("linearizable");
  expect(await verdictOf(...before, onlyX, onlyY)).toBe("violation");
});

test("a failed etcd put may be visible only at a past revision", async () => {
  const before: Operations = [
    [put("x", "1"), failed],
    [put("x", "2"), failed],
    [put("x", "3"), done(3)],
  ];
  expect(await verdictOf(...before, [listAt(2), found(3, ["x", "1", 2])])).toBe("linearizable");
  expect(await verdictOf(...before, [listAt(2), found(3, ["x", "2", 2])])).toBe("linearizable");
  expect(await verdictOf(...before, [listAt(2), found(3)])).toBe("violation");
});

test.each([0, 4])("an etcd read at revision %i may omit values, or have no upper bound", async (at) => {
  const before = CHANGES.slice(0, at || 3);
  const now = before.length + 1;
  const keys = listAt(at, { KeysOnly: true });
  const unbounded = range("y", { End: "\0", Revision: at });
  expect(await verdictOf(...before, [keys, found(now, ["x", "", 4], ["y", "", 3])])).toBe("linearizable");
  expect(await verdictOf(...before, [keys, found(now, ["x", "", 4])])).toBe("violation");
  expect(await verdictOf(...before, [unbounded, found(now, ["y", "2", 3])])).toBe("linearizable");
});

test.each([0, 4])("an etcd read at revision %i must return the right count and version", async (at) => {
  const before = CHANGES.slice(0, at || 3);
  const verdictWith = (count: number, version: number) =>
    verdictOf(...before, [
      listAt(at, { Limit: 1 }),
      among(count, found(before.length + 1, ["x", "3", 4, version])),
    ]);
  expect(await verdictWith(2, 2)).toBe("linearizable");
  expect(await verdictWith(1, 2)).toBe("violation");
  expect(await verdictWith(2, 1)).toBe("violation");
});

test("the version of an etcd key counts a failed put that nobody read", async () => {
  const verdictWith = (version: number) =>
    verdictOf(
      [put("x", "1"), failed],
      [put("y", "2"), failed],
      [put("x", "3"), done(3)],
      [range("x"), found(3, ["x", "3", 3, version])],
    );
  expect([await verdictWith(1), await verdictWith(2), await verdictWith(3)]).toEqual([
    "linearizable",
    "linearizable",
    "violation",
  ]);
});

test("an etcd read that omits values is no evidence for a failed put of an empty value", async () => {
  const keys = listAt(0, { KeysOnly: true });
  expect(
    await verdictOf([put("x", "1"), done(2)], [put("x", ""), failed], [keys, found(2, ["x", "", 2])]),
  ).toBe("linearizable");
});

test("a partial etcd response does not imply that its request created the revision", async () => {
  const partial = { PartialResponse: true, Revision: 3 };
  const remove = txn([step("delete", "x")]);
  const operations: [object, object][] = [
    [put("y", "1"), done(2)],
    [put("z", "2"), failed],
    [remove, partial],
  ];
  expect(await verdictOf(...operations)).toBe("linearizable");
  expect(await verdictOf([put("y", "1"), done(2)], [remove, partial])).toBe("violation");
});

test("reads etcd numbers written as strings, as the JSON gateway emits them", async () => {
  const quoted = (revision: number) =>
    report([put("x", "1"), done(2)], [range("x"), found(revision, ["x", "1", 2])]).replaceAll(
      /: (\d+)/g,
      ': "$1"',
    );
  expect(await check(quoted(2))).toMatchObject({ verdict: "linearizable" });
  expect(await check(quoted(3))).toMatchObject({ verdict: "violation" });
});
