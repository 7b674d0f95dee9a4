import { z } from "zod";
import type { Draw } from "../../kernel/draw.ts";
import type { ClockError } from "../clocks/hardware-clock.ts";
import type { Places } from "../network/places.ts";
import { DURATION_MS_MAX, type Range } from "../quantities/quantity-text.ts";
import type { World } from "../world.ts";
import { type When, whenSchema, type WhenSpec } from "./when.ts";

/** Types of fields that several kinds have in a plan. */
export const millis = z.number().min(0).max(DURATION_MS_MAX);
export const positiveMillis = z.number().min(0.001).max(DURATION_MS_MAX);
export const periodMillis = z.number().min(1).max(DURATION_MS_MAX);
export const probability = z.number().min(0).max(1);
export const delayFactor = z.number().min(1).max(1000);

/** A part of the run, in milliseconds of virtual time. */
export const timeSpan = { startMs: millis, endMs: millis };

export const machineName = z.string().min(1).max(64);

/** The fault hits the machine that leads `key` when the fault begins, in place of the machine `placeholder`. */
const leaderSchema = z.strictObject({ key: z.string(), placeholder: machineName });

/** The fields of every fault in a plan: when it starts and ends, and the step for which it waits in between. */
export const faultWindow = { ...timeSpan, when: whenSchema.optional(), leader: leaderSchema.optional() };

export interface FaultWindow {
  readonly startMs: number;
  readonly endMs: number;
  readonly when?: When | undefined;
  readonly leader?: { readonly key: string; readonly placeholder: string } | undefined;
}

/** The properties of a cluster on which it depends what a fault destroys. */
export interface FaultyCluster {
  readonly machines: readonly string[];
  /** With a journal, everything that a machine confirmed is on its disk. */
  readonly durability: "memory" | "journal";
}

/** What a scenario sets for all of its faults. */
export interface Setting {
  readonly machines: readonly string[];
  readonly places: Places;
  /** How long a restarted machine needs until it has caught up. */
  readonly catchUpMs: number;
  /** Width of the band in which all wall clocks stay. */
  readonly clockSkewMs: number;
  /** Largest error of the rate of clocks, in millionths, if the scenario limits it. */
  readonly clockDriftPpm?: number | undefined;
}

/** What is known when one occurrence of a fault is drawn. */
export interface FaultContext extends FaultWindow, Setting {
  /** The machines to choose from, for kinds that affect a single machine. Never empty. */
  readonly targets: readonly string[];
  /** The names of the crash points in the system's code. */
  readonly crashpoints: readonly string[];
  /** The names of the releases other than the present one. Default: none. */
  readonly releases?: readonly string[] | undefined;
  readonly draw: Draw;
  /** Numbers the occurrences of one entry of the scenario over all seeds. Default: 0. */
  readonly turn?: number;
}

/** What a scenario can set for every kind of fault, in milliseconds. */
export interface CommonSpec {
  readonly lasts: Range;
  /** For faults that wait for a step of the protocol. */
  readonly when?: WhenSpec | undefined;
}

/** A period in which a machine is down, or may be. */
export interface Outage extends FaultWindow {
  readonly machine: string;
}

/** An event between the start and the end of a fault. */
export interface FaultStep {
  readonly atMs: number;
  /** A phrase that follows the name of the kind. */
  readonly what: string;
  readonly run: (world: World) => void;
}

/** What a fault does to the clock of a machine. */
export interface ClockFault extends ClockError {
  readonly machine: string;
  /** True if the wall clock keeps its error after the fault. */
  readonly staysWrong: boolean;
}

/** A problem with one field. Messages show its line. */
export interface FieldProblem {
  readonly field: string;
  readonly message: string;
}

/**
 * A kind of fault: its fields in a scenario, its fields in a plan, how to draw the one from the other, and
 * what it does to the world.
 *
 * @typeParam Spec its fields in a scenario (ranges), without those that all kinds share
 * @typeParam Fault its fields in a plan (exact values)
 */
export interface FaultKind<Spec, Fault extends FaultWindow> {
  readonly kind: string;
  /** One sentence that says what happens, and which event in real life it stands for. */
  readonly summary: string;
  /** The kind's own fields in a scenario. All kinds also have `kind`, `count`, `lasts` and `between`. */
  readonly specShape: z.ZodRawShape;
  readonly faultSchema: z.ZodObject;
  /**
   * How long the fault lasts by default, as a share of the time in which it may happen. Default: 0.05 to 0.3.
   */
  readonly usualShare?: Range;
  /** Finds problems of a scenario's fields that the schema cannot express. */
  checkSpec?(spec: Spec & CommonSpec, setting: Setting): readonly FieldProblem[];
  /** The same for the fields of a plan. */
  checkFault?(fault: Fault): readonly FieldProblem[];
  /** The fault makes no sense with fewer machines. */
  readonly machinesMin: number;
  draw(spec: Spec, context: FaultContext): Fault;
  /** The machines that the fault names. Plans with unknown ones are refused. */
  machines(fault: Fault): readonly string[];
  /** The machines that lose everything they stored. The fault budget counts them. */
  forgets(fault: Fault, cluster: FaultyCluster): readonly string[];
  /**
   * When the fault keeps machines down, so that no other fault may do so. Default: those of `forgets`, all
   * the time.
   */
  outages?(fault: Fault, cluster: FaultyCluster): readonly Outage[];
  /** True if its machines are down from its start to its end. Others may crash them at any time meanwhile. */
  readonly isOneCrash?: boolean;
  /** Whether these fields make sense only for machines with a journal. Default: no. */
  needsJournal?(fields: Spec | Fault): boolean;
  /** Whether the fault affects only connections. Machines that send messages do not notice it. */
  readonly needsConnections?: boolean;
  /** Whether it needs machines that find their cluster by themselves, as servers do. */
  readonly needsDiscovery?: boolean;
  /** Whether it affects only Node.js programs. */
  readonly needsPrograms?: boolean;
  /** Whether it affects only the database behind the system under test. */
  readonly needsOrigin?: boolean;
  /** What the fault does to a clock, if it affects one. */
  clockFault?(fault: Fault): ClockFault;
  /** True if its effect depends on its exact times. It then cannot wait for a step of the protocol. */
  readonly isTimed?: boolean;
  /** Whether the fault impairs links or disks, so that a machine may be unable to catch up meanwhile. */
  readonly impairsNetwork: boolean;
  /** The events between start and end, in time order. There must be a limit to their number. */
  steps?(fault: Fault): readonly FaultStep[];
  start(world: World, fault: Fault): void;
  stop(world: World, fault: Fault): void;
}

/** A kind of fault whose own types are unknown outside its file. */
export type AnyFaultKind = FaultKind<unknown, FaultWindow>;

/** A kind of fault with these fields in a plan, besides those of all kinds. */
export interface KindWith<Kind extends string, Fields extends z.ZodRawShape> extends AnyFaultKind {
  readonly faultSchema: z.ZodObject<
    Merged<{ kind: z.ZodLiteral<Kind> } & typeof faultWindow & Fields>,
    z.core.$strict
  >;
}

/** One object in place of an intersection, which keeps the published types readable. */
type Merged<Shape> = { [Name in keyof Shape]: Shape[Name] } & {};

export type ValuesOf<Shape extends z.ZodRawShape> = z.infer<z.ZodObject<Shape>>;
