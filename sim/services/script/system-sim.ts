/** The types of the options and the `sim` object for scripts that call `simulate({ system })`. */
import type { ScriptOptions } from "../../campaign/script/script-options.ts";
import type { BaseSim } from "../../campaign/script/sim.ts";
import type { ScenarioInput } from "../../engine/plan/scenario/scenario.ts";
import type { ServiceSystem } from "../machine-file/service-system.ts";
import type { MessageSim } from "./message-sim.ts";

/**
 * A system defined inline: the same as a machine file's `system` export, without the parts that require a
 * file.
 */
export type InlineSystem = Omit<ServiceSystem, "operations" | "variants">;

/**
 * The exports of a program as a script sees them: each function returns a promise, and each value can be
 * awaited.
 */
export type ProgramExports<Module> = {
  readonly [Name in keyof Module]: Module[Name] extends (...args: infer Args) => infer Result
    ? (...args: Args) => Promise<Awaited<Result>>
    : PromiseLike<Awaited<Module[Name]>> &
        (Module[Name] extends object ? ProgramExports<Module[Name]> : unknown);
};

export interface SimulateSystemOptions extends ScriptOptions {
  /**
   * The machine file, as a file URL or a path relative to the working directory. Append `#NAME` to choose a
   * variant. You can also pass the system inline; its paths are then relative to the file that calls
   * `simulate()`.
   */
  readonly system: string | URL | InlineSystem;
  /** The latency and loss of the network, written as in a scenario. */
  readonly network?: ScenarioInput["network"];
}

export interface CallOptions {
  /**
   * The machine to call, which must belong to the system's first service. Default: the first one that is up.
   */
  readonly machine?: string | undefined;
  /** The operation's `key`. Default: `k1`. */
  readonly key?: string | undefined;
  /** The operation's timeout. Default: 60,000 ms. */
  readonly timeoutMs?: number | undefined;
}

export interface SystemSim extends Omit<BaseSim, keyof MessageSim>, MessageSim {
  /**
   * The standard `fetch`, sent from the simulated `clients` machine.
   *
   * @throws RangeError synchronously if the URL's host is not a machine or service of the system
   */
  readonly fetch: typeof fetch;
  /**
   * Runs an operation of the machine file, and resolves with its output, in which a `Response` becomes
   * `{ status, body }`. Rejects if the operation throws, times out or gets a 5xx response. Without `input`,
   * the operation generates its own.
   */
  readonly call: <Output = unknown>(
    operation: string,
    input?: unknown,
    options?: CallOptions,
  ) => Promise<Output>;
  /**
   * The exports of the program on a machine, as in `sim.program("n-1").put("k", 1)`. A call runs on that
   * machine, without the network, and its arguments and result are cloned. It waits while the program is
   * starting or paused, and rejects if the program is down or stops. To give the calls types, pass the type
   * of the program's module as `Module`.
   */
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly program: <Module = any>(machine: string) => 0 extends 1 & Module ? Module : ProgramExports<Module>;
}

export type SystemApi = Omit<SystemSim, keyof BaseSim | keyof MessageSim>;
