// `npm start` without arguments: a broken policy and a sound one under the same faults. Every result comes
// from the runs.
import { drawPlan, run } from "../dist/bundle/sim.js";

const SCENARIOS = {
  "partition-heal": "the network splits, and heals",
  "crash-restart": "nodes crash, and restart empty",
  asymmetric: "messages are lost in one direction",
};
const BROKEN = "naive";
const SOUND = "multi-paxos";
const SEED = 1;

const row = (scenario, faults, broken, sound) =>
  `  ${scenario.padEnd(16)}${faults.padEnd(36)}${broken.padEnd(15)}${sound}`;
const verdictOf = ({ violations: { length } }) =>
  length === 0 ? "passed" : `${length} violation${length === 1 ? "" : "s"}`;

/**
 * Finds a write, a later write, and a still later read that returned the first value, among the operations of
 * a counterexample.
 */
function staleReadIn({ operations }) {
  const succeeded = (kind) => operations.filter(({ f, result }) => f === kind && result === "ok");
  for (const read of succeeded("get")) {
    const writes = succeeded("set").filter(({ key }) => key === read.key);
    const old = writes.find(({ input }) => input.value === read.output);
    const newer = old && writes.find((write) => old.returnUs < write.callUs && write.returnUs < read.callUs);
    if (newer) return [old, newer, read];
  }
  return null;
}

/** The two writes of a stale read have the values A and B, as in the output of `replay`. */
function operationLine({ f, key, machine, returnUs }, index) {
  const what =
    f === "set"
      ? `acknowledges the write of ${index === 0 ? "A" : "B"} to ${key}`
      : `responds to a read of ${key} with A, the overwritten value`;
  return `  at ${(returnUs / 1e6).toFixed(3)} s, node ${machine} ${what}`;
}

/** @returns the exit code: 1 unless the broken policy has a stale read and the sound one passes */
export async function demonstrate(print) {
  print(`cache-sim runs a cluster of cache nodes in virtual time, injects faults, and
checks what the clients saw. The replication policy "${BROKEN}" is broken on purpose.
"${SOUND}" is a sound one, and gets the same requests and faults.
`);
  print(row("scenario", "faults", BROKEN, SOUND));
  const startedMs = performance.now();
  const results = [];
  for (const [scenario, faults] of Object.entries(SCENARIOS)) {
    const broken = await run(drawPlan(scenario, { policy: BROKEN, seed: SEED }));
    const sound = await run(drawPlan(scenario, { policy: SOUND, seed: SEED }));
    results.push({ scenario, sound, staleRead: broken.violations.map(staleReadIn).find(Boolean) });
    print(row(scenario, faults, verdictOf(broken), verdictOf(sound)));
  }
  print(`  ${2 * results.length} runs in ${((performance.now() - startedMs) / 1000).toFixed(1)} s\n`);

  const replay = (scenario, policy) => `  npx cache-sim replay ${scenario} --policy ${policy} --seed ${SEED}`;
  const example = results.find(({ staleRead }) => staleRead);
  if (example) {
    print(`A stale read under ${BROKEN}:\n${example.staleRead.map(operationLine).join("\n")}`);
    print(`The seed replays it exactly (add --open for a diagram):\n${replay(example.scenario, BROKEN)}\n`);
  } else print(`FAILED: no stale read was found under ${BROKEN}.\n`);
  const failures = results.filter(({ sound }) => sound.violations.length > 0);
  for (const { scenario } of failures)
    print(`FAILED: ${SOUND} has a violation.\n${replay(scenario, SOUND)}\n`);

  print(`Try next:
  npx cache-sim run --tag core --policy ${SOUND} --seeds 1..3  # more faults
  npx cache-sim explore studies/sound-policies.yaml --quick       # compare policies
  npx cache-sim list                                              # all scenarios`);
  return example && failures.length === 0 ? 0 : 1;
}
