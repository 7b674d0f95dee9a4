import { expect, test } from "vitest";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import { fixture } from "../support/node-fixture.ts";

const SECOND_US = 1_000_000;

/** What the program writes into a file that it renames then. */
const WHOLE = "all or nothing of this";

interface Said {
  readonly found?: readonly (readonly [name: string, text: string])[];
  readonly code?: string;
  readonly size?: number;
}

const runWith = async (seed: number) => {
  const machines = createMachines({ programs: { n1: await fixture("disk-user.mjs") }, seed });
  const said = (): Said[] => machines.written.map(({ text }) => JSON.parse(text) as Said);
  await machines.kernel.run(SECOND_US);
  return { ...machines, said };
};

test("a crash keeps synced data, and truncates or loses unsynced data for some seeds", async () => {
  const kinds = new Set<string>();
  for (let seed = 1; seed <= 40; seed++) {
    const { kernel, world, said, ...machines } = await runWith(seed);
    world.crash("n1", { keepsDisk: true });
    world.restart("n1");
    await kernel.run(1.5 * SECOND_US);
    const { log, renamed, ...others } = Object.fromEntries(said().at(-1)?.found ?? []);
    expect("safeunsafe".startsWith(log ?? "")).toBe(true);
    expect(log).toMatch(/^safe/);
    expect(WHOLE.startsWith(renamed ?? "")).toBe(true);
    expect(Object.keys(others).every((name) => name === "new")).toBe(true);
    kinds.add(renamed === undefined ? "old name" : renamed.length < WHOLE.length ? "cut" : "whole");
    machines.stop();
  }
  // A new name may be left without the bytes that nobody synced.
  expect([...kinds]).toEqual(expect.arrayContaining(["cut", "old name"]));
});

test("a full disk fails writes with ENOSPC, and a lost disk loses all files", async () => {
  const { kernel, world, said } = await runWith(1);
  const backup = {};
  world.disk("n1").impose(backup, { isFull: true });
  await kernel.run(4 * SECOND_US);
  // The old bytes go first, as with any file that is written anew.
  expect(said().at(-1)).toEqual({ code: "ENOSPC", size: 0 });
  world.disk("n1").lift(backup);
  world.crash("n1");
  world.restart("n1");
  await kernel.run(5 * SECOND_US);
  expect(said().at(-1)).toEqual({ found: [] });
});

test("after a crash files that were written with `flush` are whole", async () => {
  const n1 = await fixture("flushing.mjs");
  for (let seed = 1; seed <= 10; seed++) {
    const { kernel, world, written, ...machines } = createMachines({ programs: { n1 }, seed });
    await kernel.run(SECOND_US);
    world.crash("n1", { keepsDisk: true });
    world.restart("n1");
    await kernel.run(1.5 * SECOND_US);
    expect(written.slice(0, 5).map(({ text }) => text)).toEqual([
      "written null\n",
      "appended true\n",
      "at once true\n",
      "promised true\n",
      "told true\n",
    ]);
    machines.stop();
  }
});

test("a crash after copying over a file leaves, depending on the seed, the old content, the new content or an empty file", async () => {
  const n1 = await fixture("copying.mjs");
  const found = new Set<string | undefined>();
  for (let seed = 1; seed <= 20; seed++) {
    const { kernel, world, written, ...machines } = createMachines({ programs: { n1 }, seed });
    await kernel.run(SECOND_US);
    world.crash("n1", { keepsDisk: true });
    world.restart("n1");
    await kernel.run(1.5 * SECOND_US);
    expect(written[0]?.text).toBe("true 700 new\n");
    found.add(written[1]?.text);
    machines.stop();
  }
  expect([...found]).toEqual(expect.arrayContaining(["\n", "new\n", "the old settings\n"]));
});

test("unsynced writes survive a killed process, but not always a later power cut", async () => {
  const afterPowerCut = new Set<string | undefined>();
  for (let seed = 1; seed <= 8; seed++) {
    const { kernel, world, said, ...machines } = await runWith(seed);
    const foundAfter = async (keepsKernel: boolean): Promise<Record<string, string>> => {
      world.crash("n1", { keepsDisk: true, keepsKernel });
      world.restart("n1");
      await kernel.run(kernel.nowUs);
      return Object.fromEntries(said().at(-1)?.found ?? []);
    };
    expect(await foundAfter(true)).toEqual({ log: "safeunsafe", renamed: WHOLE });
    afterPowerCut.add((await foundAfter(false))["renamed"]);
    machines.stop();
  }
  expect(afterPowerCut.size).toBeGreaterThan(1);
});
