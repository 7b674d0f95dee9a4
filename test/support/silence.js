// Runs every scenario with all monitors, under each policy that gives guarantees. Takes the flags of `cache-sim run`.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import process from "node:process";
import { soundPolicies } from "../../dist/sim/cli/known.js";

/** These parameters switch to other code. */
const VARIANTS = ["multi-paxos(reads=lease)", "chain(craq=1)"];
const FOLDER = "reports/silence";

rmSync(FOLDER, { recursive: true, force: true });
mkdirSync(FOLDER, { recursive: true });
for (const file of readdirSync("scenarios").filter((name) => name.endsWith(".yaml")))
  writeFileSync(`${FOLDER}/${file}`, `${readFileSync(`scenarios/${file}`, "utf8")}\nmonitors: all\n`);

const policies = [...soundPolicies, ...VARIANTS].flatMap((policy) => ["--policy", policy]);
const hasSeeds = process.argv.some((word) => word.startsWith("--seed"));
process.argv.splice(2, 0, "run", FOLDER, ...policies, ...(hasSeeds ? [] : ["--seeds", "random:20"]));
await import("../../bin/cache-sim.js");
