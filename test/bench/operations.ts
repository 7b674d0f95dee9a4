/** `npm run bench -- operations [--count N] [--against FOLDER]`: the CPU time of one simulated operation, through the library. */
import { execFileSync } from "node:child_process";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { requireBuild } from "./against.ts";
import { figures, row } from "./measure.ts";

const CLIENTS = 20;

/** Each run has a process of its own. The time includes drawing, validating and checking, but not loading the library. */
const PROGRAM = `
  const [, library, text] = process.argv;
  const { drawPlan, loadScenario, run } = await import(library);
  const before = process.cpuUsage();
  await run(drawPlan(loadScenario(text), { seed: 1, policy: "quorum" }));
  const { user, system } = process.cpuUsage(before);
  process.stdout.write(String(user + system));
`;

/** The scenarios use no `rate`, so that older builds can run them. */
const CASES = {
  "a measurement": "expect: [availability >= 99%]",
  "a search for bugs, with all monitors": "monitors: all",
};

function microsPerOperation(build: string, count: number, more: string): number {
  const scenario = `name: long
story: One operation each millisecond.
cluster: { machines: 3 }
workload: { clients: ${CLIENTS}, operations: ${count / CLIENTS}, keys: 1000, mix: { get: 9, set: 1 } }
phases: { safety: ${count}ms, settle: 2s }
${more}`;
  const library = pathToFileURL(resolve(build, "dist/bundle/sim.js")).href;
  const words = ["--input-type=module", "--eval", PROGRAM, library, scenario];
  return Number(execFileSync(process.execPath, words, { encoding: "utf8" })) / count;
}

export function operationFigures(print: (line?: string) => void, args: string[]): void {
  const { values } = parseArgs({
    args,
    options: { against: { type: "string" }, count: { type: "string", default: "30000" } },
  });
  const count = Number(values.count);
  if (!(count > 0 && count % CLIENTS === 0))
    throw new RangeError(`--count: expected a multiple of ${CLIENTS}`);
  if (values.against !== undefined) requireBuild(values.against);
  print();
  print(`CPU time per operation: ${count} operations on 1,000 keys, quorum on three machines`);
  for (const [name, more] of Object.entries(CASES)) {
    const ownUs = microsPerOperation(".", count, more);
    print(row(`  ${name}`, figures([ownUs]), "µs"));
    if (values.against === undefined) continue;
    const otherUs = microsPerOperation(values.against, count, more);
    print(row("    the other build", figures([otherUs]), "µs"));
    print(row("    ratio", figures([ownUs / otherUs]), "", 2));
  }
}
