/** The CPU time of a seed of a failover script, beside that of a seed of `partition-heal`, and of a script that drives three programs. */
import assert from "node:assert/strict";
import { type Sim, simulate, type SystemSim } from "../../sim/cli/entries/index.ts";
import { campaignRate, scenario } from "./end-to-end.ts";

const POLICY = "multi-paxos";
const SEEDS = 20;
const ROUNDS = 3;

async function failover(sim: Sim): Promise<void> {
  await sim.node("n1").set("k", "v");
  sim.partition(["n1"], ["n2", "n3"]);
  await sim.sleep(30_000);
  await sim.eventually(async () => assert.equal(await sim.node("n2").get("k"), "v"));
  sim.crash("n2");
  await assert.rejects(sim.node("n3").get("k"));
  sim.heal();
  await sim.restart("n2");
  await sim.eventually(async () => assert.equal(await sim.node("n1").get("k"), "v"));
}

async function pausedWorker(sim: SystemSim): Promise<void> {
  const first = sim.fetch("http://w-1:3000/job");
  await sim.sleep(500);
  sim.pause("w-1", 10_000);
  await Promise.all([first, sim.fetch("http://w-2:3000/job")]);
  assert.equal(await (await sim.fetch("http://store:3000/total")).json(), 2);
}

async function cpuMsPerSeed(work: () => Promise<unknown>): Promise<string> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return ((user + system) / 1000 / SEEDS).toFixed(1);
}

export async function scriptFigures(print: (line: string) => void): Promise<void> {
  const partitionHeal = scenario("partition-heal");
  print(`CPU time of a seed under ${POLICY}. The first rounds include compilation`);
  for (let round = 1; round <= ROUNDS; round++) {
    const scriptMs = await cpuMsPerSeed(() =>
      simulate({ policy: POLICY, durability: "journal", seeds: SEEDS }, failover),
    );
    const scenarioMs = await cpuMsPerSeed(() => campaignRate(partitionHeal, POLICY, round * SEEDS, SEEDS));
    print(`  round ${round}: script ${scriptMs} ms, partition-heal ${scenarioMs} ms`);
  }
  print("CPU time of a seed of a script for examples/lease. The first round includes loading");
  const system = "./examples/lease/jobs.sim.ts";
  for (let round = 1; round <= ROUNDS; round++)
    print(
      `  round ${round}: ${await cpuMsPerSeed(() => simulate({ system, seeds: SEEDS }, pausedWorker))} ms`,
    );
}
