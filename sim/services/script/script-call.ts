/** Implements `sim.call`, which runs one of the operations defined in the machine file. */
import type { ScriptCall } from "../../campaign/script/script-calls.ts";
import type { ScriptRun } from "../../campaign/script/script-target.ts";
import type { Data } from "../../engine/contract/history.ts";
import { createDraw } from "../../engine/kernel/draw.ts";
import { optionsGiven } from "../../engine/plan/given.ts";
import { shown } from "../../engine/plan/load/load-problem.ts";
import { isData } from "../../engine/registry/custom/own-answer.ts";
import { unknownName } from "../../engine/text/suggest.ts";
import type { Definition } from "../machine-file/assemble.ts";
import { SCRIPT_FETCH } from "../machine-file/bind-services.ts";
import { calledMachines } from "../machine-file/deployment.ts";
import { FINAL_CHECK } from "../workloads/generated-workload.ts";
import type { CallMistakes } from "./call-mistakes.ts";
import { RESPONSE_MS, type ScriptClients } from "./script-clients.ts";
import type { CallOptions, SystemSim } from "./system-sim.ts";

export const DEFAULT_KEY = "k1";
const TIMEOUT_MS = { usual: 60_000, max: 86_400_000 };

export function createCall(
  { simulation, loop, calls }: ScriptRun,
  definition: Definition,
  clients: ScriptClients,
  mistakes: CallMistakes,
): SystemSim["call"] {
  const { plan, world } = simulation;
  const machines = calledMachines(definition.deployment);

  function readOptions(options: CallOptions | undefined): {
    machine: string;
    key: string;
    deadlineMs: number;
  } {
    const {
      machine = machines.find((name) => world.machine(name).isUp) ?? machines[0] ?? "",
      key = DEFAULT_KEY,
      timeoutMs = TIMEOUT_MS.usual,
    } = optionsGiven("sim.call", options, { machine: true, key: true, timeoutMs: true });
    if (!machines.includes(machine))
      throw new RangeError(
        `sim.call: machine: ${unknownName("machines of the first service", machine, machines)}`,
      );
    if (typeof key !== "string") throw new RangeError(`sim.call: key: expected a string, got ${shown(key)}`);
    if (!(typeof timeoutMs === "number" && timeoutMs >= 1 && timeoutMs <= TIMEOUT_MS.max))
      throw new RangeError(`sim.call: timeoutMs: expected from 1 ms to a day, got ${shown(timeoutMs)}`);
    return { machine, key, deadlineMs: timeoutMs };
  }

  return function call<Output>(name: string, given?: unknown, options?: CallOptions) {
    const f = mistakes.validate(() => operationNamed(definition, name));
    const target = mistakes.validate(() => readOptions(options));
    const copy = mistakes.validate(() => {
      if (given !== undefined && !isData(given))
        throw new RangeError(`sim.call: the input of ${name} must be JSON data, got ${shown(given)}`);
      return structuredClone(given);
    });
    const generate = definition.services.operations[f]?.input;
    const input = (id: string): Data =>
      copy === undefined ? (generate?.(createDraw(plan.seed).at(id), id) ?? null) : copy;
    const what = `${name}(${given === undefined ? "" : shown(given)}) on ${target.machine}`;
    const request: ScriptCall = {
      machine: target.machine,
      what,
      isRead: f === definition.services.audit,
      isSystemError: (error) => error instanceof Error,
      send(done, { tracked }) {
        clients.send(
          simulation.clients,
          { ...target, tracked, f, input, isJudged: true },
          ({ result, error, output = null }) => {
            const problem = result === "ok" ? whySkipped(definition, f, output) : `failed: ${error}`;
            loop.schedule(RESPONSE_MS, () =>
              done(
                problem === null
                  ? { value: structuredClone(output) }
                  : { error: new Error(`${what} ${problem}`) },
              ),
            );
          },
        );
      },
    };
    return calls.call(request, call) as Promise<Output>;
  };
}

/**
 * Finds an operation by name. A generated operation can also be found by its label, such as `POST /notes`.
 */
function operationNamed({ services: { operations }, deployment }: Definition, name: string): string {
  const { file, labels, tests, generated } = deployment;
  const isCallable = (f: string): boolean =>
    tests === undefined && operations[f] !== SCRIPT_FETCH && !(generated !== undefined && f === FINAL_CHECK);
  const names = Object.keys(operations).filter(isCallable);
  const found = names.find((f) => f === name || labels?.get(f) === name);
  if (found !== undefined) return found;
  if (names.length === 0) throw new RangeError(`sim.call: ${file} has no operations to call: use sim.fetch`);
  throw new RangeError(
    `sim.call: ${unknownName(
      "operations",
      name,
      names.map((f) => labels?.get(f) ?? f),
    )}`,
  );
}

/**
 * Returns why a generated operation sent no request (it lacked a required value), so that this is not taken
 * for a success.
 */
function whySkipped({ services }: Definition, f: string, output: Data): string | null {
  const { skipped } = Object(output) as { readonly skipped?: unknown };
  const isGenerated = services.operations[f]?.run === undefined;
  return isGenerated && typeof skipped === "string" ? `was not sent: ${skipped}` : null;
}
