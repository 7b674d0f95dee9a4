/**
 * Lets a script and simulated programs take turns in one thread. Programs need the shared runtime, which patches Node's own modules.
 * A script is ordinary code that needs the guards for its virtual time, and must not see those patches. So for each event of the
 * script, the runtime is released and the guards are engaged.
 */
import type { Host } from "../../engine/contract/host.ts";
import { keepImportsGuarded, resumeGuards } from "../../engine/kernel/guards.ts";
import { createQuiescence } from "../../engine/kernel/quiescence.ts";
import { createTripwire } from "../../engine/kernel/tripwire.ts";

type Runtime = Pick<Host, "tripwire" | "quiescence">;

export interface ScriptTurns extends Runtime {
  /** Gives the current event to the script, until its promise jobs have run. */
  readonly beginTurn: () => void;
}

export function createScriptTurns(programs: Runtime): ScriptTurns {
  const script = { tripwire: createTripwire(() => null), quiescence: createQuiescence() };
  /** Null outside of the script's turns. */
  let removeGuards: (() => void) | null = null;
  /** Set from the script's first turn until the kernel pauses. */
  let restoreImports: (() => void) | null = null;

  function endTurn(): void {
    script.tripwire.release();
    removeGuards?.();
    removeGuards = null;
  }

  return {
    beginTurn() {
      programs.tripwire.release();
      restoreImports ??= keepImportsGuarded();
      removeGuards = resumeGuards();
      script.tripwire.engage();
    },
    tripwire: {
      leaks: script.tripwire.leaks,
      engage: () => programs.tripwire.engage(),
      release() {
        endTurn();
        programs.tripwire.release();
        restoreImports?.();
        restoreImports = null;
      },
    },
    quiescence: {
      yieldToEventLoop: (next) => programs.quiescence.yieldToEventLoop(next),
      whenSettled(next) {
        if (removeGuards === null) return programs.quiescence.whenSettled(next);
        script.quiescence.whenSettled(() => {
          endTurn();
          // Node.js must report the script's unhandled rejections before the runtime would blame a program for them.
          script.quiescence.yieldToEventLoop(() => {
            programs.tripwire.engage();
            next();
          });
        });
      },
    },
  };
}
