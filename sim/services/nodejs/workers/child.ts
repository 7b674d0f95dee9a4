/**
 * Starts a worker thread or cluster worker as another program instance on the same machine. It never outlives
 * its parent.
 */
import { Readable } from "node:stream";
import { memoized } from "../../../engine/kernel/collections.ts";
import type { Ending } from "../process/ending.ts";
import { type ChildOptions, nextTurn, type ProgramInstance, rootOf } from "../program-instance.ts";
import { UnsimulatedError } from "../unsimulated-error.ts";

export interface Child {
  readonly instance: ProgramInstance;
  readonly process: NodeJS.Process;
  signal(signal: NodeJS.Signals): void;
  /** Ends the child immediately. */
  exit(code: number): void;
}

type Started = ReturnType<ProgramInstance["startChild"]>;

function release(child: Started): void {
  // Close the child's connections, unless the whole program has ended, in which case the machine handles
  // them.
  if (!rootOf(child).isOver) for (const connection of child.connections) connection.letGo();
  child.release();
}

const children = new WeakMap<ProgramInstance, Set<Started>>();

function childrenOf(parent: ProgramInstance): Set<Started> {
  return memoized(children, parent, () => {
    const all = new Set<Started>();
    parent.atEnd(() => all.forEach(release));
    return all;
  });
}

const crashCounts = new WeakMap<ProgramInstance, number>();

/** Returns how many of the parent's workers have exited with a non-zero code. */
export const crashedWorkersOf = (parent: ProgramInstance): number => crashCounts.get(parent) ?? 0;

/**
 * Starts a child, which begins running in the next event loop turn. `options.ended` runs in the parent's
 * context.
 */
export function startChild(parent: ProgramInstance, options: ChildOptions): Child {
  function ended(ending: Ending): void {
    release(instance);
    childrenOf(parent).delete(instance);
    if (ending.code !== 0) crashCounts.set(parent, crashedWorkersOf(parent) + 1);
    nextTurn(parent, () => {
      if (ending.error instanceof UnsimulatedError && options.failsAlone !== true)
        parent.refuse(ending.error);
      options.ended(ending);
    });
  }
  const instance = parent.startChild({ ...options, ended });
  childrenOf(parent).add(instance);
  if (parent.isOver) instance.release();
  return {
    instance,
    process: instance.builtIn("process") as NodeJS.Process,
    signal: (signal) => void nextTurn(instance, () => instance.end.signal(signal)),
    exit: (code) => instance.end.exit(code),
  };
}

/** @param wanted the streams to pipe to the parent. The others are printed with the parent's own output. */
export function createOutputPipes(
  parent: ProgramInstance,
  wanted: Partial<Record<"stdout" | "stderr", boolean | undefined>>,
) {
  const pipes = { stdout: new Readable({ read() {} }), stderr: new Readable({ read() {} }) };
  const divert: ChildOptions["divert"] = (stream, text) => {
    if (wanted[stream] === true) nextTurn(parent, () => pipes[stream].push(text));
    return wanted[stream] === true;
  };
  return { ...pipes, divert };
}
