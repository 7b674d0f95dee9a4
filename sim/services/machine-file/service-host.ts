/** Hosts one run of a system of services: starts the service and client programs, and restarts any that exit. */
import type { CallSink } from "../../engine/contract/call.ts";
import type { Extras } from "../../engine/contract/host.ts";
import { hasRule, type Plan } from "../../engine/contract/plan.ts";
import type { BackendContents } from "../../engine/contract/invariant.ts";
import { CLIENTS, needsSteps } from "../../engine/contract/program-steps.ts";
import { SILENT_NODE } from "../../engine/contract/system-node.ts";
import { OUTPUT_FOLDER, OUTPUT_VARIABLE } from "../nodejs/assertions/antithesis.ts";
import { createDraw } from "../../engine/kernel/draw.ts";
import { WORLD_LANE } from "../../engine/kernel/kernel.ts";
import { createEventLoopQuiescence } from "../nodejs/event-loop.ts";
import { drawIdentity } from "../nodejs/machine-identity.ts";
import { saveCode } from "../nodejs/program/code-cache.ts";
import type { Program } from "../nodejs/program/program.ts";
import { nextTurn } from "../nodejs/program-instance.ts";
import { createSharedRuntime } from "../nodejs/shared-runtime.ts";
import { type StartedInstance, startInstance } from "../nodejs/start-instance.ts";
import { givenSecrets, Secrets } from "../../engine/text/secrets.ts";
import type { DeadEnds } from "../../engine/world/sockets/dead-ends.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import type { Effect, SystemEffects } from "../stores/effect.ts";
import type { EffectWatcher, WatchedSystem } from "../effects/watch-effects.ts";
import { areClientsPatient, type ClientMachine, createClientMachine } from "./client-machine.ts";
import { SystemFileError } from "../../engine/registry/custom/own-system.ts";
import { type Deployment, variantOf } from "./deployment.ts";
import { note, notedStep, noteEnd } from "./journal-notes.ts";
import type { RefusalLoops } from "./refusal-loops.ts";
import { identityOf, isCache, type ServiceMachine, textsOf } from "./service-machines.ts";
import type { Environment } from "./service-system.ts";
import type { BackendRun, KeptDatabase } from "../backends/backend-machine.ts";
import { createEndings } from "./endings.ts";
import { noteFileSecrets } from "./given-secrets.ts";
import { addedInstanceOf, nameServices } from "./instances.ts";
import { drawStartDelays } from "./start-delays.ts";
import type { OfHost } from "./trial-site.ts";
import { unreachableIn } from "./unreachable.ts";
import { createSupervisor, type Supervisor } from "../../engine/world/supervisor.ts";
import type { Intent } from "./tested/tested.ts";
import { codeWatch } from "./changes/code-watch.ts";
import type { CodeCounter } from "./code-counter.ts";
import type { CallTap } from "../calls/record-calls.ts";
import type { CallWatch } from "./call-watch.ts";
import type { FileCoverage } from "../../engine/contract/code-coverage.ts";
import type { TrialReport } from "../trials/run-trials.ts";
import { trialClock } from "../trials/trial-clock.ts";
import type { Role, Site } from "../trials/site.ts";
import { isTrialCheck, SCALE_OUT, scenarioOfTrials } from "../../campaign/trials/trials.ts";
import { fromHere } from "../nodejs/host/paths.ts";
import type { SocketRun } from "../workloads/sockets/simulated-client.ts";
import { type Driver, trialDriver } from "../trials/trial-driver.ts";
import type { DrivingHost } from "../../engine/run/driver.ts";
import type { CheckingHost } from "./check-run.ts";
import type { PairResult } from "../trials/results.ts";
import { CALL_CHECK_NAMES } from "../calls/checks/check-levels.ts";

export interface ServiceHost extends CheckingHost, DrivingHost {
  /** Starts watching side effects, such as database writes. Call it between simulation events, once the system is up. */
  readonly watchEffects: () => Promise<SystemEffects>;
  /** Returns the client process, or undefined while the client machine is down. */
  readonly clientInstance: () => StartedInstance | undefined;
  /** Notifies the effect watcher of a new request. Requests sent with `through` do this automatically. */
  readonly operationBegins: () => void;
  /** Returns the recorder of network calls, or undefined if this run does not decode calls. */
  readonly callTap: () => CallTap | undefined;
  readonly roleOf: (machine: string) => Role;
  /** Sets the single listener for programs' stdout and stderr. @returns a function that removes it */
  readonly listenToOutput: (listener: (text: string, machine: string, stream: string) => void) => () => void;
  /** Sends a signal to the machine's program. Returns false if the machine is down. */
  readonly signal: (machine: string, signal: string) => boolean;
  /** Sets environment variables for all later starts of a machine's program. */
  readonly setVariables: (machine: string, variables: Environment) => void;
}

export interface ServiceExtras extends Extras {
  /** If set, this function runs against the started system instead of the plan's `trials`. */
  readonly survey?: (site: Site) => Promise<void>;
  /** Whether third-party providers currently fail at random. By default they do until the plan's faults end. */
  readonly isTroubled?: () => boolean;
  /** Whether to decode calls, and to let the listeners of `callTap` lose or delay their messages. */
  readonly tapsCalls?: boolean;
  /** How much longer a restart of a program takes than its first start. Default: 0. */
  readonly restartUs?: number;
  /** Callbacks for when a machine's program starts, and when it exits or crashes. */
  readonly programs?: {
    started(machine: string, instance: StartedInstance): void;
    stopped(machine: string): void;
  };
  /** Like `tapsCalls`, but cheaper: the calls have no bodies, rows or origins. */
  readonly tapsMessages?: boolean;
}

export function createServiceHost(
  given: Deployment,
  intent: Intent,
  plan: Plan,
  traced?: CallSink,
  extras: ServiceExtras = {},
): ServiceHost {
  const scalesOut = scenarioOfTrials(plan) === SCALE_OUT;
  const added = scalesOut ? addedInstanceOf(given.machines) : undefined;
  const deployment = added ? { ...given, machines: [...given.machines, added] } : given;
  requireMachines(deployment, plan);
  trialClock.startMs = deployment.startMs;
  const { file, machines, programs, clients: clientProgram, backends, audit, variants } = deployment;
  const variantName = variantOf(deployment, plan.policy);
  const variant = variants[variantName];
  const antithesis = hasRule(plan, "antithesis-output") && { [OUTPUT_VARIABLE]: OUTPUT_FOLDER };
  const sleepsWhenIdle = hasRule(plan, "idle-sleep");
  const byName = new Map(machines.map((machine) => [machine.name, machine]));
  const instances = new Map<string, StartedInstance>();
  let onOutput: Parameters<ServiceHost["listenToOutput"]>[0] | undefined;
  const listenToOutput: ServiceHost["listenToOutput"] = (listener) => {
    onOutput = listener;
    return () => void (onOutput = undefined);
  };
  const addedVariables = new Map<string, Environment>();
  let nowUs = (): number => 0;
  const endings = createEndings(() => nowUs());
  let clients: ClientMachine | null = null;
  const clientMemory = {};
  let supervisor: Supervisor | null = null;
  let held: readonly BackendContents[] = [];
  const kept = new Map<string, KeptDatabase>();
  let deadEnds: DeadEnds | null = null;
  const calls = traced ?? (deployment.recordsCalls ? { eventCount: () => 0, recorded() {} } : undefined);
  const checks = CALL_CHECK_NAMES.filter(
    (name) =>
      plan.trials === undefined &&
      deployment.checks[name] !== "off" &&
      ((extras.warns === true && !isTrialCheck(name)) || plan.invariants.includes(name)),
  );
  const ofCode = codeWatch.begin?.(plan);
  // Scale-out findings need coverage too, because they name variables in the code that ran.
  const covers = extras.covers === true || (scalesOut && plan.trials?.isSearch !== true);
  let counter: CodeCounter | undefined;
  let code: FileCoverage[] | undefined;
  let watch: CallWatch | undefined;
  let checksCalls = false;
  let refusals: RefusalLoops | undefined;
  let trials: TrialReport | undefined;
  // Redaction changes step names, so until the run ends, the set of secrets must not depend on files or on other runs.
  const secrets = new Secrets(
    [variant?.env, machines.map(({ settings }) => settings.env)],
    [...plan.cluster.machines, ...plan.operations.map(({ id }) => id)],
  );
  const { isTroubled = (): boolean => nowUs() < plan.phases.healMs * 1000 } = extras;

  let begun: WatchedSystem;
  /** The names of the third-party providers that will reject their next request. */
  const refusing = new Set<string>();
  const backendRun: BackendRun = {
    isTroubled,
    sleepsWhenIdle,
    hasSlowTicks: hasRule(plan, "slow-idle-ticks"),
    names: () => begun.world.sockets.names,
    watchRoute: (...route) => watch?.observer?.watchRoute(...route),
    abort(error) {
      const { kernel } = begun;
      kernel.schedule(kernel.nowUs, 0, WORLD_LANE, kernel.cause, () => {
        throw error;
      });
    },
  };
  const backendPrograms = new Map(
    [...backends].map(([name, prepare]) => [
      name,
      prepare({ ...backendRun, takeRefusal: () => refusing.delete(name) }),
    ]),
  );

  function roleOf(name: string): Role {
    const machine = byName.get(name);
    if (machine === undefined) return "clients";
    if (machine.file !== null) return machine.port === null ? "program" : "store";
    return ["http", "s3", "smtp"].includes(backendPrograms.get(machine.service)?.store?.kind ?? "")
      ? "provider"
      : "store";
  }

  const startDelays = drawStartDelays(
    plan,
    [...byName.keys()].filter((name) => roleOf(name) === "program"),
  );
  const identities = hasRule(plan, "own-identities") ? createDraw(plan.seed).at("identity") : undefined;

  const pushes: Effect[] = [];
  let effects: EffectWatcher | undefined;
  async function loadEffects(): Promise<EffectWatcher> {
    const { EffectWatcher } = await import("../effects/watch-effects.ts");
    return (effects ??= new EffectWatcher({ ...begun, pushes }));
  }
  const watchEffects = async (): Promise<SystemEffects> => (await loadEffects()).watch();

  const socketRun = (): SocketRun => ({
    kernel: begun.kernel,
    lane: begun.world.machine(CLIENTS).lane,
    calls: () =>
      plan.trials !== undefined || deployment.decodesCalls === true ? (watch?.tap.all ?? []) : [],
    pushes: plan.trials && pushes,
  });

  function programOf({ file, service }: ServiceMachine): Program {
    return (file === null ? backendPrograms.get(service) : programs.get(service)) as Program;
  }

  function start(env: MachineEnv): StartedInstance {
    const machine = byName.get(env.id);
    const { args = [], env: variables = {}, restart = "always" } = machine?.settings ?? {};
    const program = machine === undefined ? clientProgram : programOf(machine);
    const folder = machine?.folder ?? null;
    endings.begins(env.id);
    const instance = startInstance(env, {
      program,
      args,
      sleepsWhenIdle,
      identity: identities && drawIdentity(identities.at(env.id), env.id),
      ...(folder !== null && { folder }),
      env: textsOf({
        ...identityOf(env.id, machines),
        ...antithesis,
        ...variables,
        ...variant?.env,
        ...addedVariables.get(env.id),
      }),
      onWrite:
        machine === undefined
          ? refusals?.requested
          : isCache(machine)
            ? refusals?.repliesOf(env, machine.service)
            : undefined,
      output(stream, text) {
        const printed = fromHere(text).replace(/\n$/, "");
        note(env, stream, { text: printed });
        endings.printed(env.id, stream, printed);
        onOutput?.(printed, env.id, stream);
      },
      workerFailed: (ending) => void noteEnd(env, ending),
      ended(ending) {
        watch?.observer?.ended(instance, ending.signal);
        const thrown = noteEnd(env, ending);
        if (thrown !== undefined) watch?.tap.died(ending.error, thrown);
        endings.ended(env.id, ending, thrown);
        supervisor?.ended(env.id, restart === "on-failure" ? ending.code !== 0 : restart !== "no");
      },
    });
    instances.set(env.id, instance);
    extras.programs?.started(env.id, instance);
    return instance;
  }

  async function searchTrials(driver: Driver): Promise<readonly PairResult[]> {
    const { atSite } = await import("./trial-site.ts");
    const ofHost: OfHost = {
      driver: ofCode?.watched(driver) ?? driver,
      calls: (watch as CallWatch).tap,
      coverage: () => counter?.coverage() ?? [],
      roleOf,
      endings: () => endings.all,
      listenToOutput,
      watchEffects,
    };
    if (extras.survey !== undefined)
      return atSite(deployment, plan, begun, ofHost, extras.survey).then(() => []);
    const wording = { secrets, labelOf: (f: string) => deployment.labels?.get(f) ?? f };
    const { runTrials } = await import("../trials/run-trials.ts");
    const afterPair: Extras["afterPair"] = (result) => (
      ofCode?.afterPair?.(result),
      extras.afterPair?.(result) ?? true
    );
    trials = await atSite(deployment, plan, begun, ofHost, (site) =>
      runTrials(site, plan, deployment.trials, wording, afterPair),
    );
    return trials.pairs;
  }

  function signal(machine: string, name: string): boolean {
    const instance = instances.get(machine);
    const asksToExit = ["SIGTERM", "SIGINT", "SIGKILL"].includes(name);
    if (asksToExit) endings.signalled(machine);
    if (instance === undefined) return false;
    if (asksToExit) watch?.observer?.signalled(instance);
    nextTurn(instance, () => instance.end.signal(name as NodeJS.Signals));
    return true;
  }

  return {
    watchEffects,
    listenToOutput,
    signal,
    setVariables(machine, variables) {
      if (roleOf(machine) !== "program")
        throw new RangeError(`${machine} is not a program, so it takes no env`);
      secrets.note(textsOf(variables));
      addedVariables.set(machine, { ...addedVariables.get(machine), ...variables });
    },
    roleOf,
    callTap: () => watch?.tap,
    clientInstance: () => instances.get(CLIENTS),
    operationBegins: () => effects?.operationBegins(),
    tripwire: createSharedRuntime(),
    quiescence: createEventLoopQuiescence(),
    clientMachine: CLIENTS,
    async begin(kernel, world) {
      begun = { kernel, world, machines, backends: backendPrograms, instances };
      deployment.onBegin?.(begun);
      supervisor = createSupervisor(kernel, world);
      nowUs = () => kernel.nowUs;
      ({ deadEnds } = world.sockets);
      for (const [name, { aliases = [] }] of backendPrograms)
        for (const alias of aliases) world.sockets.names.group(alias, [name]);
      if (added) world.dismiss(added.name, false);
      nameServices(world, machines);
      if (machines.some(isCache))
        refusals = (await import("./refusal-loops.ts")).watchRefusals((problem, connection) => {
          if (deployment.onRefusalLoop === undefined)
            return backendRun.abort(new SystemFileError(`${file}: ${problem}`));
          deployment.onRefusalLoop(problem);
          connection.pause();
        });
      if (deployment.recordsEffects === true) (await loadEffects()).record();
      if (covers || ofCode !== undefined)
        counter = (await import("./code-counter.ts")).countCode(clientProgram.file, covers, ofCode);
      const needsContent =
        calls !== undefined ||
        checks.length > 0 ||
        extras.warns === true ||
        extras.covers === true ||
        extras.tapsCalls === true ||
        plan.trials !== undefined ||
        deployment.decodesCalls === true;
      checksCalls = needsContent || needsSteps(plan);
      const hasSteps = needsSteps(plan) || extras.tapsCalls === true || extras.tapsMessages === true;
      if (!needsContent && !hasSteps) return;
      const step = hasSteps ? world.moments.note.bind(world.moments) : undefined;
      watch = (await import("./call-watch.ts")).watchCalls(
        deployment,
        intent,
        checks,
        kernel,
        plan,
        secrets,
        calls,
        step,
        (name) => (roleOf(name) === "provider" ? () => refusing.add(name) : undefined),
        needsContent,
      );
    },
    driver: plan.trials && trialDriver(searchTrials),
    startDelayUs(machine, incarnation) {
      const delayUs = startDelays.get(machine);
      return delayUs === undefined ? 0 : delayUs + (incarnation > 1 ? (extras.restartUs ?? 0) : 0);
    },
    boot(env) {
      const instance = start(env);
      if (env.id === CLIENTS)
        clients = createClientMachine(
          instance,
          audit,
          deployment.generated?.(
            instance,
            plan,
            clientMemory,
            () => watch?.tap.all ?? [],
            () =>
              [...backendPrograms.values()].flatMap(({ store }) =>
                store?.kind === "smtp" ? store.mails : [],
              ),
            socketRun(),
          ),
          () => areClientsPatient(plan, nowUs() / 1000),
        );
      return SILENT_NODE;
    },
    terminate: (machine) => signal(machine, "SIGTERM"),
    crashed(machine) {
      instances.get(machine)?.release();
      instances.delete(machine);
      extras.programs?.stopped(machine);
      if (machine !== CLIENTS) return;
      clients?.crashed();
      clients = null;
    },
    through(machine) {
      const client = clients;
      const isAsked = byName.get(machine)?.service === machines[0]?.service;
      if (client === null || !isAsked || !instances.has(machine)) return null;
      return {
        ...SILENT_NODE,
        perform(request) {
          effects?.operationBegins();
          return client.perform(request, machine);
        },
      };
    },
    endings: () => endings.all,
    unreachable: () => (deadEnds === null ? [] : unreachableIn(deadEnds, machines)),
    contents: () => held,
    secrets: () => secrets,
    calls: () => (deployment.recordsCalls ? watch?.calls() : undefined),
    check: (record) =>
      trials?.findings(record.history) ?? (checksCalls ? watch?.check(record) : undefined) ?? [],
    tested: (record) => (extras.warns === true ? watch?.tested(record, variantName) : undefined),
    coverage: () => code && { code, calls: watch?.kinds() ?? [] },
    stepOf: (noted) => notedStep(noted, secrets),
    end() {
      counter?.end();
      if (extras.covers === true) code = counter?.coverage();
      noteFileSecrets();
      secrets.base = givenSecrets;
      watch?.stop();
      held = [...backendPrograms].flatMap(([machine, { contents }]) =>
        contents && instances.has(machine) ? [{ machine, ...contents() }] : [],
      );
      for (const [service, { keep }] of backendPrograms) if (keep) kept.set(service, keep());
      if (effects && deployment.recordsEffects === true) kept.set("effectsOf", effects.keep());
      for (const instance of instances.values()) instance.release();
    },
    databases: () =>
      [...kept].map(([machine, { kind, query }]) => ({
        machine,
        kind,
        query(request) {
          try {
            if (!kept.has(machine)) throw new Error("it answers only while invariants are checked");
            return query(request as never);
          } catch (error) {
            throw new Error(`${machine}: ${(error as Error).message}`, { cause: error });
          }
        },
      })),
    close() {
      for (const { close } of kept.values()) close?.();
      kept.clear();
      saveCode();
    },
  };
}

function requireMachines({ file, machines }: Deployment, { cluster }: Plan): void {
  const names = [...machines.map(({ name }) => name), CLIENTS];
  if (names.length === cluster.machines.length && names.every((name) => cluster.machines.includes(name)))
    return;
  throw new RangeError(
    `${file} has the machines ${names.join(", ")}, and the plan has ${cluster.machines.join(", ")}: run the scenario again to generate a new plan`,
  );
}
