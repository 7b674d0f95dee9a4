/**
 * Programs that run other programs as children: `timeout`, `all` and `race`. Each ends only after all its
 * children have.
 */
import type { EmitFn } from "./events.ts";
import { FiberRuntime } from "./fiber-runtime.ts";
import { launch } from "./launch.ts";
import type { OperationContext } from "./operation-context.ts";
import { type Exit, type Program, wait } from "./program.ts";
import { report } from "./report.ts";
import { ok } from "./result.ts";

export interface Branch {
  readonly program: Program;
  readonly emit: EmitFn | undefined;
}

/**
 * Runs the source as a child with a deadline. The deadline's timer starts first, so it wins a tie with the
 * source's timers.
 */
export function timeoutProgram(source: Program, timeoutMs: number, emit: EmitFn | undefined): Program {
  return wait((_fiber, context, resume) => {
    const child = FiberRuntime.childOf(context);
    const tell = (type: "effect:timeout:start" | "effect:timeout:triggered") => {
      if (emit !== undefined) report(emit, context, { type, timeoutMs });
    };
    const limit = () => child.limit(context.waitClock(), timeoutMs, () => tell("effect:timeout:triggered"));
    tell("effect:timeout:start");
    if (timeoutMs > 0) limit();
    child.start(source);
    // With a zero timeout, the source succeeds only if it has already finished synchronously.
    if (timeoutMs === 0) limit();
    child.onExit(resume);
    return undefined;
  });
}

export function allProgram(branches: readonly Branch[]): Program {
  return wait((_fiber, context, resume) => {
    const children = startAll(branches, context);
    const values: unknown[] = Array.from({ length: children.length });
    let running = children.length;
    let failure: Exit | undefined;
    if (running === 0) resume(ok(values));
    children.forEach((child, index) =>
      child.onExit((exit) => {
        if (exit._tag === "Ok") {
          values[index] = exit.value;
        } else if (failure === undefined) {
          failure = exit;
          for (const other of children) other.interrupt();
        }
        if (--running === 0) resume(failure ?? ok(values));
      }),
    );
    return undefined;
  });
}

export function raceProgram(branches: readonly Branch[]): Program {
  return wait((_fiber, context, resume) => {
    const children = startAll(branches, context);
    let running = children.length;
    let winner: Exit | undefined;
    for (const child of children)
      child.onExit((exit) => {
        if (winner === undefined) {
          winner = exit;
          for (const other of children) other.interrupt();
        }
        if (--running === 0) resume(winner);
      });
    return undefined;
  });
}

/**
 * Starts every branch in order, even if an early one has already decided the result. The rest are interrupted
 * afterwards.
 */
function startAll(branches: readonly Branch[], context: OperationContext): FiberRuntime[] {
  return branches.map(({ program, emit }) => {
    const child = FiberRuntime.childOf(context);
    launch(child, program, emit);
    return child;
  });
}
