import assert from "node:assert/strict";
import { type InlineSystem, program, type SystemSim } from "../../../sim/cli/entries/index.ts";

/**
 * A protocol of test/fixtures/protocols, with a test that states its guarantees. The variable BUG plants a
 * bug in it.
 */
interface Protocol {
  readonly name: string;
  readonly system: (env?: Record<string, string>) => InlineSystem;
  readonly script: (sim: SystemSim) => Promise<void>;
  /** A scenario that exposes the planted bug, and the failure that it causes. */
  readonly bug: { readonly scenario: string; readonly failure: RegExp };
}

const peers = (file: string, env: Record<string, string> = {}) => ({
  machines: { n: program(`../../fixtures/protocols/${file}`, { count: 3, env }) },
});

/** Under faults any call may fail, and may or may not have taken effect. */
const ignore = (): void => {};

async function useRegister(sim: SystemSim): Promise<void> {
  for (const writer of ["n-1", "n-2"]) {
    const written = sim.program(writer).put("k", writer).catch(ignore);
    for (const reader of sim.nodes) await sim.program(reader).get("k").catch(ignore);
    await written;
    await sim.sleep(2000);
  }
  await sim.calm();
  for (const reader of sim.nodes) await sim.eventually(() => sim.program(reader).get("k"));
}

async function proposeValues(sim: SystemSim): Promise<void> {
  const chosen = new Set<string>();
  const propose = async (name: string) => chosen.add(await sim.program(name).propose(name));
  await Promise.allSettled([propose("n-1"), propose("n-2")]);
  await sim.sleep(3000);
  await propose("n-3").catch(ignore);
  await sim.calm();
  for (const name of sim.nodes) await sim.eventually(() => propose(name));
  assert.equal(chosen.size, 1, "the peers have chosen different values");
  assert.ok(
    sim.nodes.some((name) => chosen.has(name)),
    "nobody has proposed the chosen value",
  );
}

async function addItems(sim: SystemSim): Promise<void> {
  const acknowledged: string[] = [];
  for (const name of sim.nodes) {
    await sim
      .program(name)
      .add(name)
      .then(() => acknowledged.push(name), ignore);
    await sim.sleep(1500);
  }
  await sim.calm();
  await sim.eventually(
    async () => {
      const lists: string[][] = await Promise.all(sim.nodes.map((name) => sim.program(name).list()));
      const all = [...new Set([...acknowledged, ...lists.flat()])].sort();
      assert.deepEqual(lists, [all, all, all], "a peer lacks an item");
    },
    { intervalMs: 2000 },
  );
}

export const PROTOCOLS: readonly Protocol[] = [
  {
    name: "a register over UDP",
    system: (env) => ({ ...peers("udp-register.mjs", env), model: "register" }),
    script: useRegister,
    bug: { scenario: "lossy-network", failure: /linearizable/ },
  },
  {
    name: "Paxos over TCP",
    system: (env) => peers("tcp-paxos.mjs", env),
    script: proposeValues,
    bug: { scenario: "power-loss", failure: /the peers have chosen different values/ },
  },
  {
    name: "a set over WebSocket",
    system: (env) => peers("websocket-set.mjs", env),
    script: addItems,
    bug: { scenario: "crash-restart", failure: /a peer lacks an item/ },
  },
];
