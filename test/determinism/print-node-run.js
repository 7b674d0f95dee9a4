// Runs two Node programs on simulated machines with the built harness, twice for each of some seeds, and
// prints what they did.
import { fileURLToPath } from "node:url";
import { createMachines } from "../../dist/sim/services/nodejs/machines.js";
import { loadProgram } from "../../dist/sim/services/nodejs/program/program.js";

const load = (name) => loadProgram(fileURLToPath(new URL(`../fixtures/node/${name}`, import.meta.url)));
const programs = { api: await load("express-server.ts"), client: await load("chance-client.ts") };
for (const seed of [1, 2, 3, 1, 2, 3]) {
  const { kernel, written, endings } = createMachines({ programs, seed, network: { loss: 0.1 } });
  await kernel.run(20_000_000);
  const text = written.map(({ atMs, machine, text }) => `${atMs} ${machine} ${text}`).join("");
  console.log(JSON.stringify({ seed, digest: kernel.digest(), text, endings }));
}
