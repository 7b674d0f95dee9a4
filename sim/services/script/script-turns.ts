/**
 * Lets a test script and simulated programs take turns in one thread. Programs need the shared runtime, which
 * patches Node's built-in modules. The script must not see those patches, but needs the guards that redirect
 * its globals to virtual time. So each script event removes the patches and installs the guards.
 */
import type { Host } from "../../engine/contract/host.ts";
import { keepImportsGuarded, resumeGuards } from "../../engine/kernel/guards.ts";
import { createQuiescence } from "../../engine/kernel/quiescence.ts";
import { createTripwire } from "../../engine/kernel/tripwire.ts";

type Runtime = Pick<Host, "tripwire" | "quiescence">;

export interface ScriptTurns extends Runtime {
  /**
   * Switches the globals from the programs' to the test script's, until the current event's promise jobs have
   * run.
   */
  readonly beginTurn: () => void;
}

export function createScriptTurns(programs: Runtime): ScriptTurns {
  const script = { tripwire: createTripwire(() => null), quiescence: createQuiescence() };
  /**
   * Removes the guards that redirect the script's globals to virtual time. Null while the script is not
   * running.
   */
  let removeGuards: (() => void) | null = null;
  /**
   * Stops redirecting the script's imports to virtual time. Set from the script's first run until the
   * simulation pauses.
   */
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
          // Yield first, so that Node.js reports the script's unhandled rejections before they could be
          // blamed on a program.
          script.quiescence.yieldToEventLoop(() => {
            programs.tripwire.engage();
            next();
          });
        });
      },
    },
  };
}
