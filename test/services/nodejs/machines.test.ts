import http from "node:http";
import { expect, test } from "vitest";
import { createMachines, type Machines } from "../../../sim/services/nodejs/machines.ts";
import { fixture } from "../../support/node-fixture.ts";

const SECOND_US = 1_000_000;

const textOf = ({ written }: Machines, machine: string): string =>
  written.flatMap((each) => (each.machine === machine ? [each.text] : [])).join("");

test.each([
  ["http-client.ts", '200 Thu, 01 Jan 2026 00:00:00 GMT {"hi":"1","served":1,"at":1767225600204}\n'],
  ["fetch-client.ts", '200 true {"hi":"2","served":1,"at":1767225600204}\n2\n'],
])("express answers %s on another machine", async (name, answer) => {
  const machines = createMachines({
    programs: { api: await fixture("express-server.ts"), client: await fixture(name) },
  });
  await machines.kernel.run(10 * SECOND_US);
  expect(textOf(machines, "api")).toBe("listening\n");
  expect(textOf(machines, "client")).toBe(answer);
  expect(machines.endings).toMatchObject([{ machine: "client", code: 0 }]);
});

test("each life has variables of its own, and a crash loses them", async () => {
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

test("the seed decides all that happens", async () => {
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
])("of datagrams to another machine some are lost, at a loss of %s", async (loss, least, most) => {
  const machines = createMachines({
    programs: { metrics: await fixture("metrics-server.ts"), client: await fixture("metrics-client.ts") },
    network: { loss },
  });
  await machines.kernel.run(1.5 * SECOND_US);
  const count = Number(textOf(machines, "metrics"));
  expect(count).toBeGreaterThanOrEqual(least);
  expect(count).toBeLessThanOrEqual(most);
});

test("what a program changes of Node's classes is over with the run", async () => {
  const programs = { one: await fixture("class-changer.ts") };
  for (const _run of [1, 2]) {
    const machines = createMachines({ programs });
    await machines.kernel.run(SECOND_US);
    expect(textOf(machines, "one")).toBe("10 measured shop:80:\n");
    expect("isMeasured" in http.Server.prototype).toBe(false);
  }
});

test("what a program adds to a class of the language works for all, and is over with the run", async () => {
  const changer = await fixture("promise-changer.ts");
  for (const _run of [1, 2]) {
    const machines = createMachines({ programs: { one: changer, two: changer } });
    await machines.kernel.run(SECOND_US);
    expect([textOf(machines, "one"), textOf(machines, "two")]).toEqual(["waited\n", "waited\n"]);
    expect(machines.endings.map(({ code }) => code)).toEqual([0, 0]);
    expect("delay" in Promise).toBe(false);
  }
});

test("what a program changes of Node's defaults and of the classes of values is over with the run", async () => {
  const programs = { one: await fixture("default-changer.mjs") };
  for (const _run of [1, 2]) {
    const machines = createMachines({ programs });
    await machines.kernel.run(SECOND_US);
    expect(textOf(machines, "one")).toBe("16 2 false\n");
  }
});

test("each program may define a property of a class, which is gone after the run", async () => {
  const definer = await fixture("definer.mjs");
  const machines = createMachines({ programs: { one: definer, two: definer } });
  await machines.kernel.run(SECOND_US);
  expect([textOf(machines, "one"), textOf(machines, "two")]).toEqual(["1 2 []\n", "1 2 []\n"]);
  expect(["first" in Set.prototype, "one" in Set, "two" in Set]).toEqual([false, false, false]);
});

test("what a program changes of classes and of the global object lasts through a long run", async () => {
  const machines = createMachines({ programs: { one: await fixture("lasting-changer.mjs") } });
  await machines.kernel.run(SECOND_US);
  expect(textOf(machines, "one")).toBe("hello 50\n");
  expect(["of" in Promise, "greeting" in globalThis]).toEqual([false, false]);
});

test.each([
  ["yes", "data \nend \nclose \n"],
  ["no", "data \nerror ECONNRESET\nclose \n"],
])(
  "a program that ends closes its connections as an operating system does, all read: %s",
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
