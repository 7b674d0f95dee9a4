import { resolve } from "node:path";
import { expect, test } from "vitest";
import { usualSets } from "../../../sim/cli/commands/prepare-campaign.ts";
import { untestedIn } from "../../../sim/engine/check/untested.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { isTerm } from "../../../sim/engine/world/faults/term.ts";
import { createServiceFiles, drawn } from "../../support/service-files.ts";

const { fileOf } = createServiceFiles();

fileOf(
  "quiet.mjs",
  'import { fact } from "cache-sim/assert"; fact("elected"); console.log("I lead now"); setInterval(() => {}, 1e6);',
);
const systemWith = (name: string, machine: string, leader = "undefined"): string =>
  fileOf(
    `${name}.sim.ts`,
    `import { defineSystem, program } from "cache-sim/node";
    export const system = defineSystem({
      machines: { store: ${machine} },
      operations: { look: { run: () => null } },
      audit: "look",
      leader: ${leader},
    });`,
  );

test("the leader of a Raft over UDP is inferred, which adds the set `leaders`", async () => {
  const raft = JSON.stringify(resolve("test/bench/programs/lease-raft.mjs"));
  const machine = `program(${raft}, { count: 3, env: { TRANSPORT: "udp", ELECTION_MS: 1500 } })`;
  expect(await usualSets([systemWith("udp", machine)])).toEqual(["dense", "replicas", "leaders"]);
  expect(await usualSets([systemWith("off", machine, "false")])).toEqual(["dense", "replicas"]);
});

test.each([
  ["log", '{ log: "I lead" }', null],
  ["fact", '{ fact: "elected" }', null],
  ["misspelt", '{ log: "became leader" }', "No leader was found"],
])("a run whose leader is given as %s, %s, is untested because of: %s", async (name, leader, reason) => {
  const policy = systemWith(name, 'program("./quiet.mjs", { count: 3 })', leader);
  const { plan, options } = await drawn(policy, "leaders-terms");
  const { record } = await run({ ...plan, faults: plan.faults.filter(isTerm).slice(0, 1) }, options);
  expect(untestedIn(record)?.summary.split(":")[0] ?? null).toBe(reason);
});

test("the first simple cases find a lease that is measured with the wall clock", async () => {
  const { plan, options } = await drawn(
    "./test/bench/programs/lease-raft.sim.mjs#wall-clock-lease",
    "leaders-cases",
  );
  expect((await run(plan, options)).violations.map(({ invariant }) => invariant)).toContain("linearizable");
});
