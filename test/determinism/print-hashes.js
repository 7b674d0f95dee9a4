// Replays plans with the bundle, and prints their trace hashes as JSON, by the names of the files. Plain
// JavaScript, so that any Node version can run it as it is.
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { replay } from "../../dist/bundle/sim.js";

const hashes = {};
for (const file of process.argv.slice(2)) {
  hashes[basename(file)] = (await replay(JSON.parse(readFileSync(file, "utf8")))).traceHash;
}
console.log(JSON.stringify(hashes));
