/**
 * `sim.program`: calls the exports of a running program, and records each call in the history and the
 * timeline.
 */
import { deserialize, serialize } from "node:v8";
import type { CallProgress, ScriptCall, Settled } from "../../campaign/script/script-calls.ts";
import type { ScriptRun } from "../../campaign/script/script-target.ts";
import { valueText } from "../../campaign/script/timeline.ts";
import type { OperationAnswer } from "../../engine/contract/workload.ts";
import { framesOf, placeOf } from "../../engine/run/script/script-loop.ts";
import { unknownName } from "../../engine/text/suggest.ts";
import { DURATION_MS_MAX } from "../../engine/world/quantities/quantity-text.ts";
import type { Definition } from "../machine-file/assemble.ts";
import { answerOfError, unknownOutcome } from "../machine-file/service-answer.ts";
import type { CallMistakes } from "./call-mistakes.ts";
import type { ExportOperation, ExportOperations } from "./export-operations.ts";
import {
  deserializeThrown,
  type ExportResult,
  firstLineOf,
  useExport,
  whyNotExported,
} from "./program-exports.ts";
import type { RunningPrograms } from "./running-programs.ts";
import { RESPONSE_MS, type ScriptClients } from "./script-clients.ts";
import type { SystemSim } from "./system-sim.ts";
import { awaitTrigger } from "./unawaited-call.ts";

interface ProgramRun extends ScriptRun {
  readonly programs: RunningPrograms;
  readonly clients: ScriptClients;
  readonly mistakes: CallMistakes;
  readonly operations: ExportOperations;
}

interface ExportCall extends Pick<ScriptCall, "machine" | "what"> {
  readonly path: readonly string[];
  readonly args: Buffer | undefined;
  readonly operation: ExportOperation;
}

type Callee = (...args: never[]) => unknown;

const ALL_FRAMES = /\n +at .*/s;
const SIMULATOR_FRAMES = /\n +at (?:async )?useExport\b.*/s;

const mistakeOf = (what: string, problem: string): Error =>
  new RangeError(`sim.program: ${what}: ${problem}`);

export function createProgram(run: ProgramRun, { deployment }: Definition): SystemSim["program"] {
  const { calls, faults, mistakes, operations } = run;
  const machines = deployment.machines.flatMap(({ name, file }) => (file === null ? [] : name));

  function call(callee: Callee, machine: string, path: string[], given?: unknown[]): Promise<unknown> {
    const name = path.join(".");
    const what = `${name}${given === undefined ? "" : `(${given.map(valueText).join(", ")})`} on ${machine}`;
    const args = given && mistakes.validate(() => serializeArguments(what, given));
    const operation = mistakes.validate(() => operations.of(path, args && (deserialize(args) as unknown[])));
    let isRejected = false;
    let tracked: CallProgress["tracked"] | undefined;
    const request: ScriptCall = {
      machine,
      what,
      isRead: operation.isRead,
      isSystemError: (_error): _error is Error => false,
      isRejection: () => isRejected,
      send(done, progress) {
        ({ tracked } = progress);
        send(run, { machine, what, path, args, operation }, progress, (settled, { result }) => {
          isRejected = result === "fail";
          done(settled);
        });
      },
    };
    const result = calls.call(request, callee);
    if (tracked !== undefined) faults.triggers.push(awaitTrigger(result, tracked));
    return result;
  }

  /**
   * Returns a proxy for a program's export. Calling the proxy calls the export, and awaiting it reads the
   * export's value.
   */
  function member(machine: string, path: string[], at: { stack?: string } = {}): unknown {
    let isUsed = false;
    function use(): string[] {
      isUsed = true;
      return path;
    }
    // Report a member that is never awaited or called, since an assertion would then compare this proxy
    // instead of the value.
    if (path.length > 0)
      faults.triggers.push({
        at,
        pattern: `${path.join(".")} ${placeOf(at)}`,
        miss: "a member of a program that went unused",
        hasHit: () => isUsed,
        problem: () => `${path.join(".")} was read, but neither awaited nor called. Add await.`,
        isFatal: () => true,
      });
    const invoke = (...args: unknown[]): unknown => call(invoke, machine, use(), args);
    const then: Promise<unknown>["then"] = (...handlers) => call(then, machine, use()).then(...handlers);
    function get(_: unknown, name: string | symbol): unknown {
      if (name === "then") return path.length === 0 ? undefined : then;
      if (typeof name === "symbol") return undefined;
      const read = {};
      Error.captureStackTrace(read, get);
      return member(machine, [...use(), name], read);
    }
    return new Proxy(path.length === 0 ? {} : invoke, {
      get,
      set() {
        throw new TypeError("sim.program: to change a value, export a function that sets it");
      },
    });
  }

  return (machine) =>
    mistakes.validate(() => {
      faults.isStrict = true;
      if (machines.includes(machine)) return member(machine, []) as never;
      throw new RangeError(`sim.program: ${unknownName("machines with a program", machine, machines)}`);
    });
}

function serializeArguments(what: string, args: readonly unknown[]): Buffer {
  try {
    return serialize(args);
  } catch (error) {
    throw mistakeOf(what, `the arguments must be data that can be cloned: ${firstLineOf(error)}`);
  }
}

function send(
  { simulation, loop, programs, clients, mistakes, operations }: ProgramRun,
  { machine, what, path, args, operation }: ExportCall,
  { tracked, beforeResponse }: CallProgress,
  done: (settled: Settled, answer: OperationAnswer) => void,
): void {
  const { kernel, world } = simulation;
  let result: ExportResult | undefined;
  let hasBegun = false;
  const downText = (): string => `${machine} ${hasBegun ? "stopped during the call" : "is down"}`;
  tracked.isExport = true;

  const perform = (): Promise<OperationAnswer> =>
    new Promise((resolve) => {
      function respond(own: ExportResult): void {
        if (!endTask()) return;
        result = own;
        if ("value" in own) resolve(operation.answerOf(deserialize(own.value)));
        else
          resolve(
            "thrown" in own ? answerOfError(deserializeThrown(own.thrown)) : unknownOutcome(own.mistake),
          );
      }
      const endTask = programs.add(machine, {
        run(exports) {
          hasBegun = true;
          void useExport(exports, path, args).then((own) => {
            if (!beforeResponse()) return respond(own);
            // Respond in a new event, so that a crash injected now cancels the response, and a pause delays
            // it.
            const host = world.machine(machine);
            kernel.schedule(kernel.nowUs, 0, host.lane, kernel.cause, () => host.enter(() => respond(own)));
          });
        },
        stopped(exports) {
          const mistake = exports && whyNotExported(exports, path[0] ?? "");
          if (mistake !== undefined) result = { mistake };
          resolve(hasBegun ? unknownOutcome(downText()) : { result: "fail", error: downText() });
        },
      });
    });

  function settledOf({ error }: OperationAnswer): Settled {
    if (result === undefined) {
      // Name the machine that is down. A power loss also stops the `clients` machine, whose own error would
      // hide the cause.
      const cause = world.machine(machine).isUp ? error : downText();
      return { error: withScriptFrames(new Error(`${what} failed: ${cause}`)) };
    }
    if ("value" in result) return { value: deserialize(result.value) };
    if ("thrown" in result)
      return { error: withScriptFrames(deserializeThrown(result.thrown), SIMULATOR_FRAMES) };
    return { error: withScriptFrames(mistakes.note(mistakeOf(what, result.mistake))) };
  }

  /**
   * Appends the script's stack frames to an error, so that a failure shows both the program's line and the
   * script's.
   */
  function withScriptFrames(error: unknown, dropped = ALL_FRAMES): unknown {
    if (!(error instanceof Error)) return error;
    const head = (error.stack ?? String(error)).replace(dropped, "");
    return Object.assign(error, { stack: [head, ...framesOf(tracked.at as { stack: string })].join("\n") });
  }

  const { f, key, input, isJudged } = operation;
  const request = { machine, tracked, f, key, isJudged, input: () => input, perform };
  clients.send(simulation.clients, { ...request, deadlineMs: DURATION_MS_MAX }, (answer) =>
    loop.schedule(RESPONSE_MS, () => {
      const settled = settledOf(answer);
      operations.ended(operation, machine, answer, settled);
      done(settled, answer);
    }),
  );
}
