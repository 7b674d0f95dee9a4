/** A workload that is made from what a project already has, in place of operations that are written by hand. */
import type { z } from "zod";
import type { Data } from "../../engine/contract/history.ts";
import type { Invariant } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { OperationRequest, Workload } from "../../engine/contract/workload.ts";
import type { EntryKey } from "../../engine/files/disk-cache.ts";
import type { Draw } from "../../engine/kernel/draw.ts";
import type { Mail } from "../backends/store-access.ts";
import type { WatchChanges } from "../effects/has-effect.ts";
import type { WatchQueries } from "../effects/query-log.ts";
import type { LoadSettings } from "../nodejs/program/module-access.ts";
import type { StartedInstance } from "../nodejs/start-instance.ts";
import type { RequestSource } from "./request-source.ts";
import type { Watch } from "./watch-package.ts";

/** The message says what is wrong and what to do. The caller adds the machine file. */
export class WorkloadError extends Error {
  override readonly name = "WorkloadError";
}

/** The machine of the clients, during one run. */
export interface Client {
  readonly instance: StartedInstance;
  /** `operations` as the machine file has made it on this machine, so its functions use the simulated network. */
  readonly declared: object;
  readonly fetch: typeof fetch;
  readonly sleep: (ms: number) => Promise<void>;
  readonly timeout: (ms: number) => AbortSignal;
  readonly nowMs: () => number;
  /** What the `smtp()` machines have accepted by now. */
  readonly mails: () => readonly Mail[];
  /** How often programs have started. Only a run without faults counts that. */
  readonly startCount: () => number;
  /** Only in a run without faults. */
  readonly watchChanges?: WatchChanges | undefined;
  readonly watchQueries?: WatchQueries;
  /** Only in a run without faults: see `SystemEffects`. @returns false if a database has refused it */
  readonly separateIds?: () => Promise<boolean>;
}

export interface WorkloadCall extends OperationRequest {
  /** Such as `c1#7`. */
  readonly id: string;
  /** The time of the run. */
  readonly atMs: number;
  readonly machine: string;
  readonly signal: AbortSignal;
}

/** What a workload may know and do while it is loaded. */
export interface WorkloadContext {
  /** The absolute path of the machine file. */
  readonly file: string;
  /** Where the project's sources are. */
  readonly folders: readonly string[];
  /** Does without the recorded values that git does not get. */
  readonly isNewCheckout?: boolean | undefined;
  /** The machines of the first service, with their environment and port. */
  readonly machines: readonly [string, ...string[]];
  readonly envOf: (variant: string) => Readonly<Record<string, string>>;
  readonly port: number;
  /** The wall time at the start of a run. */
  readonly startMs?: number;
  readonly loading: LoadSettings;
  /** `[""]` for a system without variants. */
  readonly variants: readonly [string, ...string[]];
  /**
   * Starts the system, and calls `work` once the first service is ready. Nothing goes wrong, not even at providers.
   *
   * @param watch looks into the program of the first service
   * @throws WorkloadError
   */
  withoutFaults<T>(variant: string, work: (client: Client) => Promise<T>, watch?: Watch): Promise<T>;
  /**
   * Keeps what `work` finds out with `withoutFaults` for later commands, if it is plain data. Nothing else of it may matter.
   *
   * @param key what it depends on, besides the system and the files that were read through `nodejs/files/inputs.ts`
   * @param shared objects of the caller that the result may refer to
   */
  readonly once?: <T>(
    variant: string,
    key: EntryKey,
    work: () => Promise<T>,
    shared?: readonly object[],
  ) => Promise<T>;
}

/** `withoutFaults`, whose result is kept for later commands: see `WorkloadContext.once`. */
export function onceWithoutFaults<T>(
  context: WorkloadContext,
  variant: string,
  {
    key,
    shared,
    watch,
  }: { readonly key: EntryKey; readonly shared?: readonly object[]; readonly watch?: Watch | undefined },
  work: (client: Client) => Promise<T>,
): Promise<T> {
  const compute = (): Promise<T> => context.withoutFaults(variant, work, watch);
  return context.once?.(variant, key, compute, shared) ?? compute();
}

/** How an operation has fared without faults. */
export interface Outcome {
  /** Such as `POST /notes`. */
  readonly label: string;
  /** Left out if the label tells: by its method, and by whether its path is one for signing in or searching. */
  readonly isWrite?: boolean;
  /** Left out if it has succeeded at least once. Status 0 is no answer. */
  readonly refusal?: { readonly status: number; readonly text: string };
  /** It was accepted, but nothing was seen to change. */
  readonly isWithoutEffect?: boolean;
  /** A write that works only once, which runs with random faults send while they sign in. */
  readonly isSentAtSignIn?: boolean;
  /** It is a step of a recorded sign-in, which is listed only if it was refused. */
  readonly isSignIn?: boolean;
  /** The machine file leaves it out. */
  readonly isExcluded?: boolean;
  /** It is a route of the service, and no request for it is known. */
  readonly hasNoRequest?: boolean;
}

/** A slot of a recorded step works with the value at `path` in the response to the step `source`. */
export interface LearnedLink {
  readonly step: string;
  readonly slot: string;
  readonly source: string;
  readonly path: readonly string[];
  readonly as: string | undefined;
}

export interface GeneratedWorkload {
  /** The links that the run without faults has found, and the request file lacks. */
  readonly learnedLinks?: () => LearnedLink[];
  /** Of the first variant: all that the service can be asked, also what is not sent. The labels are those of `trials`. */
  readonly outcomes?: readonly Outcome[];
  /** Left out if all variants fare alike. */
  readonly outcomesOf?: (variant: string) => readonly Outcome[];
  /** Files that git does not get, and that it uses if they are there. Absolute. */
  readonly privateFiles?: readonly string[];
  readonly operations: Readonly<
    Record<string, { readonly weight: number; readonly input?: (draw: Draw) => Data }>
  >;
  readonly invariants: readonly Invariant[];
  /** Those of them that have nothing to judge, as the run without faults has shown. */
  readonly idleChecks: (variant: string) => readonly string[];
  /** Left out if its operations cannot be sent one by one. */
  readonly trials?: {
    /** Such as `POST /notes`, by the name of the operation. */
    readonly labels: ReadonlyMap<string, string>;
    createSource(): Promise<RequestSource>;
    start(client: Client): (call: WorkloadCall) => Promise<unknown>;
  };
  /** What the run without faults has shown, one line each. */
  readonly notes: readonly string[];
  readonly planning: Pick<Workload, "complete" | "shrinkInput">;
  /**
   * Called for each start of the clients' machine. The function returns the output of an operation, or throws if its result is unknown.
   *
   * @param memory empty at first, and the same for the whole run
   */
  start(
    client: Client,
    variant: string,
    plan: Plan,
    memory: object,
  ): (call: WorkloadCall) => Promise<unknown>;
}

/** The run ends soon after this operation. */
export const FINAL_ID = "final#1";

/** Adds an operation after all others, the `audit` included, and the time for it. */
export function withFinalOperation(plan: Plan, f: string, machine: string, deadlineMs: number): Plan {
  const { clients, operations, phases } = plan;
  const key = operations[0]?.key ?? "k1";
  const atMs = Math.ceil(
    operations.reduce((ms, each) => Math.max(ms, each.atMs), phases.settleMs) + plan.deadlineMs,
  );
  return {
    ...plan,
    clients: [...clients, { id: "final", machine }],
    operations: [...operations, { id: FINAL_ID, client: "final", atMs, deadlineMs, f, key }],
    phases: { ...phases, endMs: Math.max(phases.endMs, atMs + deadlineMs) },
  };
}

export const FINAL_CHECK = "final-check";
/** The deadline of the final check, in those of one request. */
export const TIMEOUTS = 18;
export const TIMEOUT_MS_MIN = 5000;

export const withFinalCheck = (plan: Plan, machine: string): Plan =>
  withFinalOperation(
    plan,
    FINAL_CHECK,
    machine,
    TIMEOUTS * Math.max(TIMEOUT_MS_MIN, 5 * Math.ceil(plan.deadlineMs)),
  );

/** @param pattern an entry of `exclude`, in which `*` stands for any text */
export const wildcardOf = (pattern: string): RegExp =>
  new RegExp(`^${pattern.replaceAll(/[^\w*]/g, "\\$&").replaceAll("*", ".*")}$`);

const NAMES_SHOWN = 8;

/** A list for a note. */
export function listed(names: readonly string[]): string {
  const rest = names.length - NAMES_SHOWN;
  return names.slice(0, NAMES_SHOWN).join(", ") + (rest > 0 ? ` and ${rest} more` : "");
}

/** No note if there is nothing to list. */
export const noteOf = (text: string, names: readonly string[]): string[] =>
  names.length === 0 ? [] : [`${text}: ${listed(names)}`];

/** A note that is not true of all variants names its own. */
export function notesOf(byVariant: ReadonlyMap<string, { readonly notes: readonly string[] }>): string[] {
  const isShared = (note: string): boolean =>
    [...byVariant.values()].every(({ notes }) => notes.includes(note));
  return [
    ...new Set(
      [...byVariant].flatMap(([variant, { notes }]) =>
        notes.map((note) => (isShared(note) ? note : `${variant}: ${note}`)),
      ),
    ),
  ];
}

/** @throws WorkloadError */
export function settingsOf<T>(schema: z.ZodType<T>, given: unknown): T {
  const checked = schema.safeParse(given);
  if (checked.success) return checked.data;
  const { path = [], message = "" } = checked.error.issues[0] ?? {};
  throw new WorkloadError(path.length === 0 ? message : `${path.join(".")}: ${message}`);
}

/** What the final check covers. An argument is null if no operation of its kind can be checked. */
export const finalCheckNote = (created: string | null, deleted: string | null): string =>
  `runs with random faults ${created === null ? "cannot check that created data survives" : `check that ${created} survives`}; they ${deleted === null ? "cannot check that deleted data stays deleted" : `check that deleted data stays deleted (${deleted})`}`;
