/** A machine file as it is loaded before its runs: machines, programs, backends and settings. */
import type { Plan } from "../../engine/contract/plan.ts";
import { subjectBaseName } from "../../engine/contract/subject-text.ts";
import type { System } from "../../engine/contract/system.ts";
import type { BackendMachine } from "../backends/backend-machine.ts";
import type { Mail } from "../backends/store-access.ts";
import type { LiveCall } from "../calls/live-call.ts";
import type { WatchedSystem } from "../effects/watch-effects.ts";
import type { Program } from "../nodejs/program/program.ts";
import type { StartedInstance } from "../nodejs/start-instance.ts";
import type { TrialSettings } from "../trials/settings.ts";
import type { Site } from "../trials/site.ts";
import type { SocketRun } from "../workloads/sockets/simulated-client.ts";
import type { Generated } from "./client-machine.ts";
import type { ServiceMachine } from "./service-machines.ts";
import type { ServiceSystem } from "./service-system.ts";
import type { Intent } from "./tested/tested.ts";
import type { CheckLevels } from "../calls/checks/check-levels.ts";

export interface Deployment {
  readonly file: string;
  /** Whether the system was given in the options of `simulate()`, so that `file` is the test file. */
  readonly isInline?: boolean;
  readonly machines: readonly ServiceMachine[];
  /** By the name of its service. */
  readonly programs: ReadonlyMap<string, Program>;
  /** The system's own file. */
  readonly clients: Program;
  /** Asked when the work of a run without faults is done. */
  readonly waitsForJobs?: () => boolean;
  /** @param memory lasts for the run, whereas the machine of the clients restarts after a power loss */
  readonly generated?: (
    clients: StartedInstance,
    plan: Plan,
    memory: object,
    calls: () => readonly LiveCall[],
    mails: () => readonly Mail[],
    sockets: SocketRun,
  ) => Generated;
  /** Whether `generated` needs the calls. */
  readonly decodesCalls?: boolean;
  /** The backends, by the name of their service. */
  readonly backends: ReadonlyMap<string, BackendMachine>;
  /** For the user: how this deployment differs from the machine file. */
  readonly notes?: readonly string[];
  /** What only a generated workload knows. */
  readonly generatedIntent?: Partial<Intent>;
  /** If it is given, a loop of commands that `cache()` refuses does not end the run: its connection gets no more answers. */
  readonly onRefusalLoop?: (problem: string) => void;
  /** For a caller that reads the stores itself. */
  readonly onBegin?: (system: WatchedSystem) => void;
  readonly startMs: number;
  /** See `System`. */
  readonly withoutRecordedTime?: (() => Promise<System>) | undefined;
  /** Left out in the system that it returns. */
  readonly withOneAddress?: (() => Promise<System>) | undefined;
  readonly recordsCalls: boolean;
  readonly recordsEffects?: boolean;
  readonly checks: CheckLevels;
  readonly trials: TrialSettings;
  /** What reports call generated operations, by their names. */
  readonly labels?: ReadonlyMap<string, string> | undefined;
  readonly tests?: Site["tests"];
  readonly audit: string | undefined;
  readonly variants: NonNullable<ServiceSystem["variants"]>;
}

/** `""` for a subject without one. */
export const variantOf = ({ file }: Pick<Deployment, "file">, subject: string): string =>
  subjectBaseName(subject).slice(file.length + 1);

/** The names of the machines that clients call: those of the first service. */
export const calledMachines = ({ machines }: Pick<Deployment, "machines">): string[] =>
  machines.filter(({ service }) => service === machines[0]?.service).map(({ name }) => name);

export function withPrograms(
  deployment: Deployment,
  wrap: (program: Program, isCalled: boolean) => Program,
): Deployment {
  const { programs, machines } = deployment;
  const wrapped = [...programs].map(
    ([service, program]) => [service, wrap(program, service === machines[0]?.service)] as const,
  );
  return { ...deployment, programs: new Map(wrapped) };
}
