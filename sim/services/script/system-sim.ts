/** The options and the `sim` object of a script for a machine file. */
import type { ScriptOptions } from "../../campaign/script/script-options.ts";
import type { BaseSim } from "../../campaign/script/sim.ts";
import type { ScenarioInput } from "../../engine/plan/scenario/scenario.ts";

export interface SimulateSystemOptions extends ScriptOptions {
  /** The machine file, as a path from the working directory or as a file URL. Append `#NAME` to choose a variant. */
  readonly system: string | URL;
  /** The latency and loss of the network, written as in a scenario. */
  readonly network?: ScenarioInput["network"];
}

export interface CallOptions {
  /** A machine of the first service. Default: the first one that is up. */
  readonly machine?: string | undefined;
  /** The operation's `key`. Default: `k1`. */
  readonly key?: string | undefined;
  /** Default: 60,000. */
  readonly timeoutMs?: number | undefined;
}

export interface SystemSim extends BaseSim {
  /**
   * The standard `fetch`, sent from the machine `clients`.
   *
   * @throws RangeError at once if the URL's host is no machine or service of the file
   */
  readonly fetch: typeof fetch;
  /**
   * Runs an operation of the machine file, and resolves with its output, in which a `Response` becomes `{ status, body }`. Rejects
   * if the operation throws, times out or gets a 5xx response. Without `input`, the operation generates its own.
   */
  readonly call: <Output = unknown>(
    operation: string,
    input?: unknown,
    options?: CallOptions,
  ) => Promise<Output>;
}

export type SystemApi = Omit<SystemSim, keyof BaseSim>;
