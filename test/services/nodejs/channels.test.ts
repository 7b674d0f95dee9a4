import { expect, test } from "vitest";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import { fixture } from "../support/node-fixture.ts";

const openPorts = (): number =>
  process.getActiveResourcesInfo().filter((kind) => kind === "MessagePort").length;

test("channel messages stay on their machine, and their ports close when the program ends", async () => {
  const program = await fixture("broadcaster.mjs");
  const before = openPorts();
  const { kernel, written, endings } = createMachines({ programs: { n1: program, n2: program } });
  await kernel.run(1_000_000);
  expect(written.map(({ text }) => text).sort()).toEqual([
    "n1 news from n1\n",
    "n1 port hello\n",
    "n2 news from n2\n",
    "n2 port hello\n",
  ]);
  expect(endings).toHaveLength(2);
  await new Promise((resolve) => setTimeout(resolve, 10));
  expect(openPorts()).toBe(before);
});
