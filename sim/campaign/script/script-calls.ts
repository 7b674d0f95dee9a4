/** Every call that a script makes to the system under test passes through here. */
import { framesOf, type ScriptLoop, type ScriptStep } from "../../engine/run/script/script-loop.ts";
import type { CallProgress, ScenarioFaults } from "./scenario-faults.ts";
import type { Settled, Timeline } from "./timeline.ts";

export type { Settled };

export interface ScriptCall {
  /** The machine that receives the call. */
  readonly machine: string;
  /** Describes the call, such as `get("a") on n1`. */
  readonly what: string;
  /** Describes the call with its arguments, for the timeline. Default: `what`. */
  readonly details?: string;
  /** The call is made only for its result, so not awaiting it is a mistake. */
  readonly isRead: boolean;
  /** Sends the call and records it in the history. */
  send(done: (settled: Settled) => void, beforeResponse: CallProgress["beforeResponse"]): void;
  /** Whether the system made this error, as opposed to a callback of the script. */
  isSystemError(error: unknown): error is Error;
}

export class ScriptCalls {
  isClosed = false;
  private readonly loop: ScriptLoop;
  private readonly timeline: Timeline;
  private readonly faults: ScenarioFaults;

  constructor(loop: ScriptLoop, timeline: Timeline, faults: ScenarioFaults) {
    this.loop = loop;
    this.timeline = timeline;
    this.faults = faults;
  }

  /**
   * Adds a call that is about to be sent to the timeline, and lets a fault of the scenario hit it.
   *
   * @param machine null for a query of the origin
   */
  announce(
    step: ScriptStep,
    machine: string | null,
    details = step.what,
  ): Pick<CallProgress, "beforeResponse"> & { readonly ended: (settled: Settled) => void } {
    const record = this.timeline.call(machine === null ? "query" : "call", details, step);
    const { beforeResponse, ended } = this.faults.atCall(machine);
    return {
      beforeResponse,
      ended(settled) {
        record(settled);
        ended("value" in settled);
      },
    };
  }

  requireOpen(what: string): void {
    if (this.isClosed)
      throw new Error(`${what} was called after its simulation had ended: use it inside the script`);
  }

  /** A call of the script. Code that the script leaves running when it ends gets no more responses. */
  call(request: ScriptCall, callee: (...args: never[]) => unknown): Promise<unknown> {
    const { loop } = this;
    const { what } = request;
    const step = loop.begin(what, callee);
    if (request.isRead) loop.expectAwait(step);
    return new Promise((resolve, reject) => {
      this.requireOpen(what);
      if (loop.isOver) return;
      const { beforeResponse, ended } = this.announce(step, request.machine, request.details);
      request.send((settled) => {
        ended(settled);
        loop.end(step);
        if (loop.isOver) return;
        if ("value" in settled) return resolve(settled.value);
        const { error } = settled;
        // The error's own stack ends in the kernel, and would not show which line of the script failed.
        if (request.isSystemError(error)) error.stack = [String(error), ...framesOf(step)].join("\n");
        reject(error);
      }, beforeResponse);
    });
  }
}
