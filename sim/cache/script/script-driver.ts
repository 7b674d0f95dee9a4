/** Drives a simulation with a script: boots the cluster, runs the script, ends all faults, and reads every written key again. */
import type { Plan } from "../../engine/contract/plan.ts";
import { setSubstitutes } from "../../engine/kernel/guard.ts";
import { createQuiescence } from "../../engine/kernel/quiescence.ts";
import { collectRecord, type Phases } from "../../engine/run/collect.ts";
import type { RunDriver } from "../../engine/run/driver.ts";
import { runToRest } from "../../engine/run/rest.ts";
import { runUntil } from "../../engine/run/run-until.ts";
import { scheduleFaults } from "../../engine/run/schedule-faults.ts";
import { createScriptFaults } from "../../engine/run/script/script-faults.ts";
import { type ScriptFailure, type ScriptLimits, ScriptLoop } from "../../engine/run/script/script-loop.ts";
import { virtualGlobals } from "../../engine/run/script/virtual-globals.ts";
import { possibleWrites } from "../specification/commands.ts";
import { createSim, type ScriptRun } from "./create-sim.ts";
import type { Methods } from "./perform-call.ts";
import { ScriptCalls } from "./script-calls.ts";
import type { ScriptCluster } from "./script-cluster.ts";
import { scriptHistory } from "./script-history.ts";
import type { Script } from "./sim.ts";
import type { NodeOptions } from "../configuration/deployed-options.ts";

/** What a driver finds out besides the outcome of its run. */
export interface ScriptNotes {
  failure: ScriptFailure | null;
  /** What the script left running because of a missing `await`. */
  unawaited?: string | null;
  /** Describes a written key that no node could read after all faults had ended. */
  unreadable?: string | null;
  readonly unchecked: Set<string>;
}

/** How long the cluster may take to boot, and to recover after the script. */
const RECOVERY_US = 60_000_000;
const RETRY_MS = 500;

export function scriptDriver(
  script: Script,
  cluster: ScriptCluster,
  options: ScriptLimits & { readonly cache: NodeOptions },
  notes: ScriptNotes,
): RunDriver {
  return async (simulation, { invariants }) => {
    const { plan, kernel } = simulation;
    const loop = new ScriptLoop(kernel, options);
    const calls = new ScriptCalls(simulation, loop, options.cache);
    const run: ScriptRun = { simulation, loop, cluster, calls, faults: createScriptFaults(simulation, loop) };
    cluster.onCrash = (name) => calls.machineCrashed(name);
    const { atLeader } = simulation.observed;
    simulation.budget.countCrashes(() => run.faults.all.map((fault) => atLeader.get(fault) ?? fault));

    function phases(healMs: number, settleMs = kernel.nowUs / 1000): Phases {
      const endMs = kernel.nowUs / 1000;
      const history = scriptHistory(
        calls.recorded,
        options.cache,
        { ...plan, faults: [...run.faults.all] },
        notes.unchecked,
      );
      const homes = new Map(history.map(({ client, machine }) => [client, machine]));
      const performed: Plan = {
        ...plan,
        clients: [...homes].map(([id, machine]) => ({ id, machine })),
        faults: run.faults.all
          .filter(({ startMs }) => startMs <= endMs)
          .map((fault) => ({ ...fault, endMs: Math.min(fault.endMs, endMs) })),
        phases: { healMs, settleMs, endMs },
      };
      return { performed: { plan: performed, history } };
    }

    // Promise jobs of other tests may be queued. They must finish before time becomes virtual.
    await new Promise<void>((resolve) => createQuiescence().yieldToEventLoop(resolve));
    setSubstitutes(virtualGlobals(loop));
    try {
      scheduleFaults(simulation, simulation.gate);
      await boot(run);
      await loop.run(() => script(createSim(run)));
      notes.failure = loop.failure;
      notes.unawaited = loop.unawaited;
      if (loop.failure !== null) return phases(kernel.nowUs / 1000);

      loop.schedule(0, () => run.faults.stopWhere(() => true));
      await kernel.run(
        plan.faults.reduce((us, { endMs }) => Math.max(us, Math.round(endMs * 1000)), kernel.nowUs),
      );
      const healMs = kernel.nowUs / 1000;
      await runUntil(kernel, () => isReady(run), kernel.nowUs + RECOVERY_US);
      const settleMs = kernel.nowUs / 1000;
      notes.unreadable = await readWrittenKeys(run);
      if (!invariants.some(({ isAtRest }) => isAtRest === true)) return phases(healMs, settleMs);
      const rest = await runToRest(simulation, invariants, RECOVERY_US, (machines) =>
        collectRecord(simulation, { ...phases(healMs, settleMs), machines }),
      );
      return { ...phases(healMs, settleMs), machines: rest.machines };
    } finally {
      setSubstitutes(null);
      calls.isClosed = true;
      cluster.onCrash = () => {};
    }
  };
}

function isReady({ simulation, cluster }: ScriptRun): boolean {
  const { machines, spares = [] } = simulation.plan.cluster;
  return machines.every((name) => (spares.includes(name) ? cluster.isUp(name) : cluster.hasCaughtUp(name)));
}

async function boot(run: ScriptRun): Promise<void> {
  const { plan, kernel, observed } = run.simulation;
  await runUntil(kernel, () => isReady(run) || observed.rejections.length > 0, RECOVERY_US);
  const down = plan.cluster.machines.find((name) => !run.cluster.isUp(name));
  if (down === undefined) return;
  // Node.js reports a rejected start in the next turn of its event loop.
  await new Promise<void>((resolve) => createQuiescence().yieldToEventLoop(resolve));
  throw new Error(
    `${down} did not start: ${observed.rejections[0]?.message ?? "faults kept it down for a minute"}`,
  );
}

/** Shows lost writes that the script did not look for. @returns the key that stayed unreadable and its last error, if any */
async function readWrittenKeys({ simulation, loop, cluster, calls }: ScriptRun): Promise<string | null> {
  const { plan, kernel } = simulation;
  const { machines } = plan.cluster;
  const keys = new Map<string, { namespace: string | null; key: string }>();
  for (const { namespace, operation, accesses } of calls.recorded) {
    for (const [key, { commands, error }] of accesses) {
      const isWritten = commands.flatMap(possibleWrites).some(({ value }) => value !== null);
      if (isWritten && error === undefined && operation.result === "ok")
        keys.set(JSON.stringify([namespace, key]), { namespace, key });
    }
  }
  const unread = [...keys.values()];
  let untilUs = kernel.nowUs + RECOVERY_US;
  let lastError = "no response";
  function readNext(turn: number): void {
    const next = unread.at(-1);
    if (next === undefined || kernel.nowUs >= untilUs) return;
    const { namespace, key } = next;
    const machine = machines[turn % machines.length] as string;
    const part = (): object =>
      namespace === null ? cluster.cacheOn(machine) : cluster.cacheOn(machine).namespace(namespace);
    calls.send(
      { machine, namespace, method: "get", args: [key], target: () => part() as Methods },
      (settled) => {
        if ("error" in settled) {
          lastError = String(settled.error);
          return void loop.schedule(RETRY_MS, () => readNext(turn + 1));
        }
        lastError = "no response";
        unread.pop();
        untilUs = kernel.nowUs + RECOVERY_US;
        readNext(turn + 1);
      },
    );
  }
  readNext(plan.seed % machines.length);
  await runUntil(kernel, () => unread.length === 0 || kernel.nowUs >= untilUs, Infinity);
  const stuck = unread.at(-1);
  return stuck === undefined ? null : `${JSON.stringify(stuck.key)} (${lastError})`;
}
