import type { FileCoverage } from "../../engine/contract/code-coverage.ts";
import type { ProgramEnding } from "../../engine/contract/invariant.ts";
import type { PendingTimers } from "../calls/pending-timers.ts";
import type { CallTap } from "../calls/record-calls.ts";
import type { SystemEffects } from "../effects/effect.ts";
import type { StoredState } from "../effects/stored-state.ts";
import type { Data } from "../../engine/contract/history.ts";
import type { Driver } from "./trial-driver.ts";

/** A program runs the user's code. A provider is outside of the system, such as one for payments or mail. */
export type Role = "clients" | "program" | "store" | "provider";

/** The requests of a recorded test suite, by the inputs of their operations. */
export interface RecordedTests {
  /** The wall time at the start of a run. */
  readonly startMs: number;
  stateBefore(
    id: Data | undefined,
  ): Omit<StoredState, "aheadMs"> & { readonly atMs: number; readonly clockMs: number };
  valuesOf(id: Data): Data;
  testOf(id: Data | undefined): string;
}

export type Size = "one" | "all";

/** What a run of services offers to trials. */
export interface Site {
  readonly driver: Driver;
  readonly calls: CallTap;
  readonly timers: PendingTimers;
  /** Those that clients call. */
  readonly machines: readonly string[];
  /** The service of each machine. */
  readonly services: ReadonlyMap<string, string>;
  /** Whether clients ask again after a 429: see the rule `other-addresses`. */
  readonly resendsAfterLimits?: boolean;
  readonly tests?: RecordedTests | undefined;
  roleOf(machine: string): Role;
  nowUs(): number;
  /** A measure of the work so far that is equal in each replay. */
  eventCount(): number;
  /** So far, in a run that counts it. */
  coverage?(): readonly FileCoverage[];
  /** Ends all instances of each program but its first, or starts them. */
  scale(size: Size): Promise<void>;
  isListening(): boolean;
  isUp(machine: string): boolean;
  endings(): readonly ProgramEnding[];
  /** The workers of a cluster and the threads that have ended with an error, since the program started. */
  crashedWorkersOn(machine: string): number;
  /** Hands over what programs print, until the returned function is called. */
  listenToOutput(listener: (text: string) => void): () => void;
  /** Why programs may be down now, as the end of a sentence. */
  troubles(): string;
  watchEffects(): Promise<SystemEffects>;
}
