/** Drives a simulation with a script: boots the system, runs the script, ends all faults, and makes the final reads. */
import type { Plan } from "../../engine/contract/plan.ts";
import { setSubstitutes } from "../../engine/kernel/guard.ts";
import { createQuiescence } from "../../engine/kernel/quiescence.ts";
import { collectRecord, type Phases } from "../../engine/run/collect.ts";
import type { RunDriver } from "../../engine/run/driver.ts";
import { runToRest } from "../../engine/run/rest.ts";
import { scheduleFaults } from "../../engine/run/schedule-faults.ts";
import { createScriptFaults } from "../../engine/run/script/script-faults.ts";
import { type ScriptLimits, ScriptLoop } from "../../engine/run/script/script-loop.ts";
import { virtualGlobals } from "../../engine/run/script/virtual-globals.ts";
import { createSim } from "./create-sim.ts";
import { ScriptCalls } from "./script-calls.ts";
import type { ScriptNotes } from "./script-gaps.ts";
import type { ScriptRun, ScriptSystem } from "./script-target.ts";
import type { BaseSim } from "./sim.ts";

export type Script<Api> = (sim: BaseSim & Api) => unknown;

/** How long the system may take to boot, and to recover after the script. */
export const RECOVERY_US = 60_000_000;

export function scriptDriver<Api>(
  script: Script<Api>,
  system: ScriptSystem<Api>,
  options: ScriptLimits,
  notes: ScriptNotes,
): RunDriver {
  return async (simulation, { invariants }) => {
    const { plan, kernel } = simulation;
    const loop = new ScriptLoop(kernel, options);
    const calls = new ScriptCalls(loop);
    const run: ScriptRun = { simulation, loop, calls, faults: createScriptFaults(simulation, loop) };
    const target = system.attach(run);
    const { atLeader } = simulation.observed;
    simulation.budget.countCrashes(() => run.faults.all.map((fault) => atLeader.get(fault) ?? fault));

    function phases(healMs: number, settleMs = kernel.nowUs / 1000): Phases {
      const endMs = kernel.nowUs / 1000;
      const history = target.history(notes.unchecked);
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
      await target.boot();
      await loop.run(() => script({ ...createSim(run, target), ...target.api }));
      notes.failure = loop.failure;
      notes.unawaited = loop.unawaited;
      if (loop.failure !== null) return phases(kernel.nowUs / 1000);

      loop.schedule(0, () => run.faults.stopWhere(() => true));
      await kernel.run(
        plan.faults.reduce((us, { endMs }) => Math.max(us, Math.round(endMs * 1000)), kernel.nowUs),
      );
      const healMs = kernel.nowUs / 1000;
      await target.recover();
      const settleMs = kernel.nowUs / 1000;
      await target.audit();
      if (!invariants.some(({ isAtRest }) => isAtRest === true)) return phases(healMs, settleMs);
      const rest = await runToRest(simulation, invariants, RECOVERY_US, (machines) =>
        collectRecord(simulation, { ...phases(healMs, settleMs), machines }),
      );
      return { ...phases(healMs, settleMs), machines: rest.machines };
    } finally {
      setSubstitutes(null);
      calls.isClosed = true;
      target.close?.();
    }
  };
}
