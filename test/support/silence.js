// Runs the scenario `everything` under each policy that gives guarantees. Takes the flags of `cache-sim run`.
import process from "node:process";
import { soundPolicies } from "../../dist/sim/cli/known.js";

process.argv.splice(2, 0, "run", "everything", ...soundPolicies.flatMap((policy) => ["--policy", policy]));
await import("../../bin/cache-sim.js");
