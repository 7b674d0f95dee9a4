/**
 * Records which programs exited on their own, and their last output, which usually explains why they could
 * not start.
 */
import type { ProgramEnding } from "../../engine/contract/invariant.ts";
import type { Ending } from "../nodejs/process/ending.ts";
import { lastWordsOf, type Printed } from "./last-words.ts";

/**
 * How many recent writes to stdout and stderr are kept. A program may print a few more lines after its error
 * while it shuts down.
 */
const WRITES_KEPT = 20;

export interface Endings {
  readonly all: readonly ProgramEnding[];
  begins(machine: string): void;
  printed(machine: string, stream: string, text: string): void;
  /** Notes that the program was sent a signal, so that its next exit is not recorded as a failure. */
  signalled(machine: string): void;
  /** @param thrown the uncaught error that ended the program, if any */
  ended(machine: string, ending: Ending, thrown: string | undefined): void;
}

export function createEndings(nowUs: () => number): Endings {
  const all: ProgramEnding[] = [];
  const latest = new Map<string, Printed[]>();
  const signalledMachines = new Set<string>();
  return {
    all,
    begins(machine) {
      latest.delete(machine);
      signalledMachines.delete(machine);
    },
    printed(machine, stream, text) {
      const own = latest.get(machine) ?? [];
      own.push({ stream, text, atUs: nowUs() });
      if (own.length > WRITES_KEPT) own.shift();
      latest.set(machine, own);
    },
    signalled: (machine) => signalledMachines.add(machine),
    ended(machine, { code, signal }, thrown) {
      if (signalledMachines.has(machine)) return;
      const how = signal === null ? `with code ${code}` : `by ${signal}`;
      all.push({ machine, atUs: nowUs(), how, lastWords: thrown ?? lastWordsOf(latest.get(machine) ?? []) });
    },
  };
}
