import http from "node:http";
import { expect, test } from "vitest";
import { createMachines, type Machines } from "../../../sim/services/nodejs/machines.ts";
import { fixture } from "../support/node-fixture.ts";

const SECOND_US = 1_000_000;

const textOf = ({ written }: Machines, machine: string): string =>
  written.flatMap((each) => (each.machine === machine ? [each.text] : [])).join("");

test.each([
  ["http-client.ts", '200 Thu, 01 Jan 2026 00:00:00 GMT {"hi":"1","served":1,"at":1767225600204}\n'],
  ["fetch-client.ts", '200 true {"hi":"2","served":1,"at":1767225600204}\n2\n'],
])("an Express server responds to %s running on another machine", async (name, answer) => {
  const machines = createMachines({
    programs: { api: await fixture("express-server.ts"), client: await fixture(name) },
  });
  await machines.kernel.run(10 * SECOND_US);
  expect(textOf(machines, "api")).toBe("listening\n");
  expect(textOf(machines, "client")).toBe(answer);
  expect(machines.endings).toMatchObject([{ machine: "client", code: 0 }]);
});

test("a crash loses a program's in-memory state, and requests fail until it restarts", async () => {
  const machines = createMachines({
    programs: { api: await fixture("express-server.ts"), client: await fixture("patient-client.ts") },
  });
  const { kernel, world } = machines;
  await kernel.run(SECOND_US);
  world.crash("api");
  await kernel.run(2 * SECOND_US);
  world.restart("api");
  await kernel.run(5 * SECOND_US);
  expect(textOf(machines, "client")).toMatchInlineSnapshot(`
    "served 1
    served 2
    TypeError: fetch failed ECONNRESET
    TypeError: fetch failed ECONNREFUSED
    TypeError: fetch failed ECONNREFUSED
    TypeError: fetch failed ECONNREFUSED
    TypeError: fetch failed ECONNREFUSED
    served 1
    served 2
    served 3
    "
  `);
});

test("the same seed gives an identical run, and another seed gives a different one", async () => {
  const programs = { api: await fixture("express-server.ts"), client: await fixture("chance-client.ts") };
  const runWith = async (seed: number) => {
    const { kernel, written, endings } = createMachines({ programs, seed, network: { loss: 0.1 } });
    await kernel.run(20 * SECOND_US);
    return { written, endings, digest: kernel.digest() };
  };
  const first = await runWith(1);
  expect(first.endings).toMatchObject([{ machine: "client", code: 0 }]);
  expect(await runWith(2)).not.toEqual(first);
  expect(await runWith(1)).toEqual(first);
});

test.each([
  [0, 100, 100],
  [0.3, 50, 90],
])("the share of UDP datagrams delivered matches a network loss rate of %s", async (loss, least, most) => {
  const machines = createMachines({
    programs: { metrics: await fixture("metrics-server.ts"), client: await fixture("metrics-client.ts") },
    network: { loss },
  });
  await machines.kernel.run(1.5 * SECOND_US);
  const count = Number(textOf(machines, "metrics"));
  expect(count).toBeGreaterThanOrEqual(least);
  expect(count).toBeLessThanOrEqual(most);
});

test("a program's changes to Node's classes are undone after the run", async () => {
  const programs = { one: await fixture("class-changer.ts") };
  for (const _run of [1, 2]) {
    const machines = createMachines({ programs });
    await machines.kernel.run(SECOND_US);
    expect(textOf(machines, "one")).toBe("10 measured shop:80:\n");
    expect("isMeasured" in http.Server.prototype).toBe(false);
  }
});

test("two programs can each add a method to Promise, which is removed after the run", async () => {
  const changer = await fixture("promise-changer.ts");
  for (const _run of [1, 2]) {
    const machines = createMachines({ programs: { one: changer, two: changer } });
    await machines.kernel.run(SECOND_US);
    expect([textOf(machines, "one"), textOf(machines, "two")]).toEqual(["waited\n", "waited\n"]);
    expect(machines.endings.map(({ code }) => code)).toEqual([0, 0]);
    expect("delay" in Promise).toBe(false);
  }
});

test("a program's changes to Node's defaults and built-in classes do not reach the next run", async () => {
  const programs = { one: await fixture("default-changer.mjs") };
  for (const _run of [1, 2]) {
    const machines = createMachines({ programs });
    await machines.kernel.run(SECOND_US);
    expect(textOf(machines, "one")).toBe("16 2 false\n");
  }
});

test("two programs can define the same property on a built-in, and it is removed after the run", async () => {
  const definer = await fixture("definer.mjs");
  const machines = createMachines({ programs: { one: definer, two: definer } });
  await machines.kernel.run(SECOND_US);
  expect([textOf(machines, "one"), textOf(machines, "two")]).toEqual(["1 2 []\n", "1 2 []\n"]);
  expect(["first" in Set.prototype, "one" in Set, "two" in Set]).toEqual([false, false, false]);
});

test("a program's changes to built-ins and globalThis last for the whole run, and no longer", async () => {
  const machines = createMachines({ programs: { one: await fixture("lasting-changer.mjs") } });
  await machines.kernel.run(SECOND_US);
  expect(textOf(machines, "one")).toBe("hello 50\n");
  expect(["of" in Promise, "greeting" in globalThis]).toEqual([false, false]);
});

test.each([
  ["yes", "data \nend \nclose \n"],
  ["no", "data \nerror ECONNRESET\nclose \n"],
])(
  "an exiting program closes a connection cleanly only if it read all data (all read: %s)",
  async (reads, seen) => {
    const machines = createMachines({
      programs: { server: await fixture("exit-server.ts"), client: await fixture("watching-client.ts") },
      env: { READS: reads },
    });
    await machines.kernel.run(10 * SECOND_US);
    expect(textOf(machines, "client")).toBe(seen);
    expect(machines.endings.map(({ machine, code }) => [machine, code])).toEqual([
      ["server", 0],
      ["client", 0],
    ]);
  },
);
