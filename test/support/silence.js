// Runs the shipped scenarios and drawn ones with all monitors, under each policy that gives guarantees. Takes the flags of
// `cache-sim run`, and two more:
//   --drawn SEEDS  the seeds of the drawn scenarios: 7, 1..500, random:500 or TEXT:500
//   --only-drawn   leaves out the shipped scenarios
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import process from "node:process";
import { stringify } from "yaml";
import { soundPolicies } from "../../dist/sim/cli/known.js";
import { parseSeeds } from "../../dist/sim/cli/parse/parse-seeds.js";
import { drawScenario } from "../../dist/test/support/sweep/draw-scenario.js";

/** These parameters switch to other code. */
const VARIANTS = ["multi-paxos(reads=lease)", "chain(craq=1)"];
const FOLDER = "reports/silence";
const DRAWN_USUAL = 50;

const words = process.argv.slice(2).flatMap((word) => (word.startsWith("--drawn=") ? word.split("=") : word));
const take = (flag, length) => (words.includes(flag) ? words.splice(words.indexOf(flag), length) : []);
const isOnlyDrawn = take("--only-drawn", 1).length > 0;
const hasSeeds = words.some((word) => word.startsWith("--seed"));
const drawn = drawnSeeds(take("--drawn", 2));

/** With fixed seeds the scenarios are fixed too, so that all shards have the same. */
function drawnSeeds([flag, text = ""]) {
  try {
    return parseSeeds(flag === undefined ? `${hasSeeds ? "1.." : "random:"}${DRAWN_USUAL}` : text);
  } catch (error) {
    process.stderr.write(`--drawn: ${error.message}\n`);
    return process.exit(2);
  }
}

rmSync(FOLDER, { recursive: true, force: true });
mkdirSync(FOLDER, { recursive: true });
for (const file of isOnlyDrawn ? [] : readdirSync("scenarios").filter((name) => name.endsWith(".yaml")))
  writeFileSync(`${FOLDER}/${file}`, `${readFileSync(`scenarios/${file}`, "utf8")}\nmonitors: all\n`);
for (let seed = drawn.first; seed <= drawn.last; seed++) {
  const scenario = drawScenario(seed);
  writeFileSync(`${FOLDER}/drawn-${seed}.yaml`, stringify(scenario, { aliasDuplicateObjects: false }));
}
process.stderr.write(`Drawn scenarios: --drawn ${drawn.first}..${drawn.last}\n`);

const policies = [...soundPolicies, ...VARIANTS].flatMap((policy) => ["--policy", policy]);
const seeds = hasSeeds ? [] : ["--seeds", "random:20"];
process.argv.splice(2, Infinity, "run", FOLDER, ...policies, ...seeds, ...words);
await import("../../bin/cache-sim.js");
