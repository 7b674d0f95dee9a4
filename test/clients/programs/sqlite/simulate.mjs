/** Runs a program on two machines with several seeds, crashes them once if asked to, and prints what the first wrote, as JSON. */
const built = (path) =>
  import(new URL(`../../../../dist/sim/services/nodejs/${path}.js`, import.meta.url).href);
const { createMachines } = await built("machines");
const { loadProgram } = await built("program/program");

const program = await loadProgram(process.argv[2]);
const results = [];
for (const { seed, env, crash } of JSON.parse(process.argv[3])) {
  const { kernel, world, written, endings, stop } = createMachines({
    programs: { a: program, b: program },
    seed,
    env,
  });
  await kernel.run(5_000_000);
  if (crash) {
    world.machine("a").crash({ keepsDisk: true, keepsKernel: crash === "kill" });
    world.restart("a");
    await kernel.run(10_000_000);
  }
  stop();
  globalThis.gc();
  const result = { stdout: "", stderr: "", errors: endings.flatMap(({ error }) => error?.stack ?? []) };
  for (const { machine, stream, text } of written) if (machine === "a") result[stream] += text;
  results.push(result);
}
console.log(JSON.stringify(results));
