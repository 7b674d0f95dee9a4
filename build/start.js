// `npm start`: a first look at the simulator.
import "./ready.js";
import process from "node:process";
import { firstLook } from "./first-look.js";

const given = process.argv.slice(2);
const flags = given.length === 0 ? {} : (await import("../dist/sim/cli/routes/run.js")).run.flags;
process.argv.splice(2, given.length, ...firstLook(given, flags));
// Loading takes a moment, and this is the command to vary.
process.stderr.write(`npx cache-sim ${process.argv.slice(2).join(" ")}\n\n`);
await import("../bin/cache-sim.js");
