/** The CPU time of scripts: ten calls with default options, a seed of a failover beside one of `partition-heal`, and a seed with three programs. */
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

async function tenCalls(sim: Sim): Promise<void> {
  for (let index = 0; index < 5; index++) {
    const node = sim.node(`n${1 + (index % 3)}`);
    await sim.eventually(() => node.set(`k${index}`, index));
    await sim.eventually(() => node.get(`k${index}`));
  }
}

async function cpuMsOf(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

async function cpuMsPerSeed(work: () => Promise<unknown>): Promise<string> {
  return ((await cpuMsOf(work)) / SEEDS).toFixed(1);
}

async function printTenCalls(print: (line: string) => void): Promise<void> {
  print("CPU time of ten calls under paxos, with the sweep and 20 seeds. The first row includes compilation");
  for (const name of ["partition-heal", "crash-restart", "partition-heal"]) {
    let runCount = 0;
    const cpuMs = await cpuMsOf(() =>
      simulate({ policy: "paxos", scenario: name, onUnchecked() {} }, (sim) => {
        runCount++;
        return tenCalls(sim);
      }),
    );
    print(`  ${name}: ${(cpuMs / 1000).toFixed(1)} s for ${runCount} runs`);
  }
}

export async function scriptFigures(print: (line: string) => void): Promise<void> {
  await printTenCalls(print);
  const partitionHeal = scenario("partition-heal");
  print(`CPU time of a seed under ${POLICY}`);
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
