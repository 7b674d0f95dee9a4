// Builds a cache with many small defects, of which a process can switch one on: see `test/mutants/main.ts`.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { sep } from "node:path";
import { instrument } from "../dist/test/mutants/instrument.js";
import { buildHunter, SWITCH_IMPORT } from "./hunter.js";

const FOLDERS = [
  "background",
  "durable",
  "membership",
  "near",
  "operations",
  "paxos",
  "policies",
  "primary",
  "replication",
  "ttl",
];

const files = FOLDERS.flatMap((folder) =>
  readdirSync(`src/${folder}`, { recursive: true, encoding: "utf8" })
    // A policy that promises nothing has no defects.
    .filter((name) => name.endsWith(".ts") && name !== "naive.ts")
    .map((name) => `src/${folder}/${name.split(sep).join("/")}`),
).sort((one, other) => (one < other ? -1 : 1));

const mutants = [];
const changed = new Map(
  files.map((file) => {
    const made = instrument(readFileSync(file, "utf8"), file, mutants.length);
    mutants.push(...made.mutants);
    return [file, SWITCH_IMPORT + made.code];
  }),
);

await buildHunter("dist/mutants", changed);
writeFileSync("dist/mutants/mutants.json", JSON.stringify(mutants));
