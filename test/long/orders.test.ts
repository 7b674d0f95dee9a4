import { expect, test } from "vitest";
import { bugs, invariants as bugInvariants } from "../../scenarios/bugs/index.ts";
import { invariants, systems } from "../../sim/cache/index.ts";
import type { Bug } from "../../sim/cache/bugs/bug.ts";
import { cli, emptyFolder } from "../e2e/cli.ts";
import { searchRow } from "../support/orders.ts";

test.each([
  ["read-takes-one-answer", "get, set"],
  ["no-write-back", "get, get, set"],
  ["no-tombstone", "delete, get, set"],
  // The get wins only through the machine with the highest name.
  ["late-fill", "set, set, get"],
  ["one-promise-is-enough", "get, set, set"],
])("The defect %s shows in an order of %s", async (name, operations) => {
  const { planted, base } = bugs.find((bug) => bug.name === name) as Bug;
  const row = await searchRow(
    { systems: [planted], invariants: bugInvariants },
    base,
    operations,
    "linearizable",
  );
  expect([...row.broken.keys()]).toContain("linearizable");
});

test.each(["abd", "quorum", "async-primary", "paxos", "naive"])(
  "Under %s, nodes with the same memory act alike, and keep their promises",
  async (policy) => {
    const row = await searchRow({ systems, invariants }, policy, "set, get; n2 crashes");
    expect(row.soFar()).toMatchObject({ isComplete: true, unmade: 0 });
    expect([...row.broken.values()].filter(({ reason }) => reason === null)).toEqual([]);
  },
);

test("The command runs the rows that it is given, and more orders of them if it is to be exact", async () => {
  const args = ["orders", "--row", " set ;n1 crashes", "--row", "set", "--reports", emptyFolder()];
  const [merged, exact] = await Promise.all([cli(args), cli([...args, "--exact"])]);
  expect(merged.code).toBe(0);
  expect(merged.stdout).toMatch(/^set; n1 crashes +4 {2}all$/m);
  expect(merged.stdout).toContain("All orders of all 2 rows have run: 5 orders");
  expect(exact.stdout).toMatch(/^set +24 {2}all$/m);
});

test("The command says what it has not finished, and how it was limited", async () => {
  const args = ["orders", "--row", "set, set, set, set", "--at-once", "3", "--time-budget", "1s"];
  const { code, stdout } = await cli([...args, "--reports", emptyFolder()]);
  expect(code).toBe(0);
  expect(stdout).toMatch(/^set, set, set, set +\d+ {2}part$/m);
  expect(stdout).toContain("with at most 3 operations at once; a longer --time-budget gets further");
});

test("The command refuses a row that it does not have", async () => {
  const { code, stderr } = await cli(["orders", "--row", "get, put"]);
  expect(code).toBe(2);
  expect(stderr).toContain('no row is called "get, put"; name 1 to 4 of delete, get, set');
});

test("Shards share the rows", async () => {
  const rowsIn = async (...args: string[]): Promise<string[]> => {
    const { stdout } = await cli(["orders", "--operations", "1", "--reports", emptyFolder(), ...args]);
    return stdout.split("\n").filter((line) => line.endsWith("all"));
  };
  const parts = [...(await rowsIn("--shard", "1/2")), ...(await rowsIn("--shard", "2/2"))];
  expect(parts).toHaveLength(12);
  expect(parts.toSorted()).toEqual((await rowsIn()).toSorted());
});
