import { beforeAll, expect, test } from "vitest";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import { fixture } from "../support/node-fixture.ts";

async function linesOf(seed: number): Promise<readonly string[]> {
  const program = await fixture("secrets.mjs");
  const { kernel, written } = createMachines({ programs: { n1: program, n2: program }, seed });
  await kernel.run(1_000_000);
  return written.map(({ text }) => text);
}

// Each run generates RSA keys, so two tests share this one.
let first: readonly string[];
beforeAll(async () => void (first = await linesOf(1)));

test("generated keys and signatures depend only on the seed, and OS information is fixed", async () => {
  expect(await linesOf(1)).toEqual(first);
  const hashes = [...first, ...(await linesOf(2))].flatMap((line) => line.match(/\b[0-9a-f]{40}\b/g) ?? []);
  expect(hashes).toHaveLength(28);
  expect(new Set(hashes).size).toBe(28);
  expect(first.filter((line) => line.startsWith("salted"))).toEqual(Array(12).fill("salted true\n"));
  expect(first).toContain("n1 1 2147483648 /home/node /tmp node\n");
});

test("a process receives nothing from another process's channel of the same name", () => {
  expect(first.filter((line) => line.startsWith("heard"))).toEqual([
    "heard by others false\n",
    "heard by others false\n",
  ]);
});

test("DNS resolves only the addresses of machines, and gives ENODATA or ENOTFOUND otherwise", async () => {
  const program = await fixture("resolver.mjs");
  const { kernel, written } = createMachines({ programs: { n1: program, n2: program } });
  await kernel.run(1_000_000);
  const text = written.flatMap(({ machine, text }) => (machine === "n1" ? [text] : [])).join("");
  expect(text).toBe(
    "true true\nqueryAaaa ENODATA n2\nqueryMx ENODATA n2\nqueryA ENOTFOUND elsewhere\nqueryTxt ENOTFOUND elsewhere\ngetaddrinfo ENOTFOUND elsewhere\n",
  );
});

test("a program's diagnostics and delay measurements cover only itself, not the simulator", async () => {
  const program = await fixture("measuring.mjs");
  const { kernel, written } = createMachines({ programs: { n1: program, n2: program } });
  await kernel.run(1_000_000);
  const lines = written.map(({ text }) => text).sort();
  expect(lines).toEqual(
    ["n1", "n2"].flatMap((name) => [
      expect.stringMatching(`^${name} hears started ${name}\n$`) as string,
      expect.stringMatching(`^${name} is late by 10 true\n$`) as string,
    ]),
  );
});

test("each run gets its process warnings afresh, and times with the virtual clock", async () => {
  const program = await fixture("warned.mjs");
  const run = async (): Promise<string> => {
    const { kernel, written } = createMachines({ programs: { n1: program } });
    await kernel.run(2_000_000);
    return written.flatMap(({ stream, text }) => (stream === "stdout" ? [text] : [])).join("");
  };
  expect([await run(), await run()]).toEqual(Array(2).fill("out of date\nwait: 1.500s\nby name\n"));
});
