import type { Kernel } from "../kernel/kernel.ts";
import type { Chooser } from "../kernel/choices.ts";
import type { TraceSink } from "../kernel/trace-sink.ts";
import type { CallSink } from "../contract/call.ts";
import type { Extras } from "../contract/host.ts";
import type { History } from "../contract/history.ts";
import type { MachineEnv } from "../world/machines/machine-env.ts";
import type { Invariant } from "../contract/invariant.ts";
import type { Plan } from "../contract/plan.ts";
import type { SubjectGuarantees, System } from "../contract/system.ts";
import type { Snapshot } from "../contract/system-node.ts";
import type { Fingerprinter } from "./run-fingerprint.ts";

export interface RunOptions extends Extras {
  readonly system: System;
  /** The invariants to check, usually those that the plan names. */
  readonly invariants: readonly Invariant[];
  /**
   * The invariants that the caller enforces even where the policy does not guarantee them. This affects only
   * the reported counts of checked and waived guarantees.
   */
  readonly required?: readonly string[] | undefined;
  /** Receives every event. Without it the run is faster and has the same outcome. */
  readonly trace?: TraceSink | undefined;
  /** Receives the calls between programs. Without it nothing is decoded, and the run is the same. */
  readonly calls?: CallSink | undefined;
  /**
   * Called before the run with a function that returns the state of any machine. See
   * `sim/engine/trace/state-recording.ts`.
   */
  readonly states?: ((look: StateOf) => void) | undefined;
  /**
   * Replaces or wraps the plan's own chooser, to record choices or to search among them. `nowUs` returns the
   * present virtual time.
   */
  readonly chooser?: ((usual: Chooser, nowUs: () => number) => Chooser) | undefined;
  /**
   * Times in the fault phase at which the run pauses. The next time is requested only when the previous one
   * has been reached, so a generator can inspect the machines in between. Ignored if the system has a `host`.
   */
  readonly stopsUs?: Iterable<number> | undefined;
  /** Computes a fingerprint of what machines send and write. The digest of the run does not cover that. */
  readonly fingerprinter?: Fingerprinter | undefined;
  /**
   * Ends the run as soon as its rest cannot change whether the invariants hold: see `Invariant.decidedBy`.
   * The statistics and the states of the machines are then those of the shorter run.
   */
  readonly endsEarly?: boolean | undefined;
  /** The run ends with a RunawayError after this many events, even if the plan's event budget allows more. */
  readonly eventsMax?: number | undefined;
  /**
   * Called from time to time with the present virtual time. If it returns true, the run rejects with an
   * AbortedError.
   */
  readonly isAborted?: ((nowUs: number) => boolean) | undefined;
}

/** Returns the present state of a machine, or null if it is down or reports none. */
export type StateOf = (machine: string) => Snapshot | null;

/**
 * Measures how early the values of a run may expire, which depends on how the system passes TTLs between
 * machines.
 */
export interface ExpiryMeter {
  /** Wraps a machine's environment to measure the transit times of its messages. */
  watch(env: MachineEnv): MachineEnv;
  /** By how many microseconds any value of the run may have expired too early. */
  allowanceUs(history: History, crashCount: number): number;
}

export interface MeteredSystem extends System {
  /**
   * Creates a meter for how early values may expire in a run. Returns null if that follows from the plan's
   * clock skew alone.
   */
  readonly meterExpiry?:
    ((kernel: Kernel, plan: Plan, guarantees?: SubjectGuarantees) => ExpiryMeter | null) | undefined;
}
