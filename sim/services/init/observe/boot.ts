/**
 * Runs one boot: starts the draft's machines in the simulator, without faults, and sends requests to the
 * first program.
 */
import { stripVTControlCharacters } from "node:util";
import { memoized } from "../../../engine/kernel/collections.ts";
import type { BackendMachine } from "../../backends/backend-machine.ts";
import type { RunRecord } from "../../../engine/contract/invariant.ts";
import type { LogLine } from "../../../engine/contract/program-reports.ts";
import { EffectWatcher, type WatchedSystem } from "../../effects/watch-effects.ts";
import { forwardsOf, loadBackends, loadPrograms } from "../../machine-file/load-machines.ts";
import { type Hashed, withHashes } from "../../nodejs/work/hash-watch.ts";
import { hostsForwardedTo, isLoopback } from "../../nodejs/net/addressing.ts";
import type { Program } from "../../nodejs/program/program.ts";
import { ProgramError } from "../../nodejs/program/program-error.ts";
import { SystemFileError } from "../../../engine/registry/custom/own-system.ts";
import { runWithoutFaults } from "../../machine-file/without-faults.ts";
import { startMsOf } from "../../machine-file/bind-services.ts";
import { noteCopiedRows, noteSystemSecrets } from "../../machine-file/given-secrets.ts";
import { withOtherAddresses } from "../../machine-file/rate-limits.ts";
import { lastWordsOf } from "../../machine-file/last-words.ts";
import { isCache, machinesOf } from "../../machine-file/service-machines.ts";
import type { Machine, ServiceProgram, ServiceSystem } from "../../machine-file/service-system.ts";
import type { Client } from "../../workloads/generated-workload.ts";
import { STARTUP_MS } from "../../workloads/listening.ts";
import { type App, type Backend, type Draft, InitError, type Setup, variablesOf } from "../draft.ts";
import { overlay } from "../existing/overlay.ts";
import type { Existing } from "../existing/read-existing.ts";
import { backendCall, firstDatabase, programOf } from "../machines.ts";
import { isPartOf, productsOf } from "../project/products.ts";
import type { Seeds } from "./seeded-accounts.ts";
import { STAND_IN_FIELD, withStandInReads } from "./stand-in-reads.ts";
import { type Seen, watchProgram } from "./watch-program.ts";
import { isAbsolute, join, relative } from "../../nodejs/host/paths.ts";

export interface Boot<T> {
  readonly seen: ReadonlyMap<App, Seen>;
  readonly record: RunRecord;
  /** The log output without colour codes. Lines that were printed at the same instant form one entry. */
  readonly logs: readonly LogLine[];
  /**
   * A copy of the configuration without the migrations, seeds and backends that failed. The next boot tries
   * them again.
   */
  readonly working: Draft;
  /** For each HTTP stub, the fields that programs read from its responses but did not find. */
  readonly missed: ReadonlyMap<string, ReadonlySet<string>>;
  /** A message for the user, set if a program keeps retrying a command that `cache()` rejects. */
  readonly refusalLoop: string | undefined;
  readonly result: T | undefined;
}

/** The type of the `cache()` function that machine files call. */
export type CacheMaker = (settings: object) => Machine;

export type Visit<T> = (client: Client, seen: Seen, port: number, seeds: Seeds) => Promise<T | undefined>;

/** Give up on a program that has exited this many times. */
const STARTS_MAX = 2;
const STEP_MS = 50;
/**
 * How long to wait for a program's background work, and for connections that it opens after it starts
 * listening.
 */
const SETTLE_MS = 1000;
/**
 * How long to keep running, in order to detect a program that endlessly retries Redis commands which
 * `cache()` rejects.
 */
const LOOP_MS = 10_000;

/**
 * Preparing a database takes seconds, so the result is reused across boots while its settings stay the same.
 */
const prepared = new Map<string, Promise<BackendMachine | undefined>>();

/** The inputs that are the same for every boot. */
export interface BootInputs {
  /** The absolute path of the machine file. */
  readonly file: string;
  readonly cache: CacheMaker;
  readonly existing: Existing | undefined;
  readonly port: number | undefined;
  /** The time at which the recording ended, if known. */
  readonly recordedMs?: number | undefined;
}

/**
 * Builds the `defineSystem` value for one boot. An existing machine file is evaluated too, for its login and
 * stub functions.
 */
function definitionOf(
  { existing, ...inputs }: BootInputs,
  draft: Draft,
  file: string,
  names: readonly string[],
): Program {
  const systemOf = (own?: ServiceSystem) => {
    const given = existing && own && { ...existing, machines: own.machines };
    const machines = names.map((name) => [name, machineOf({ ...inputs, existing: given }, draft, name)]);
    return { system: { operations: {}, ...own, machines: Object.fromEntries(machines) as object } };
  };
  if (existing === undefined) return { file, start: () => Promise.resolve(systemOf()) };
  const { program } = existing;
  return {
    ...program,
    start: async (modules) => systemOf(((await program.start(modules)) as { system: ServiceSystem }).system),
  };
}

/** Returns the machine as the user's file defines it, plus the changes that `init` has made to the draft. */
function machineOf({ cache, existing }: BootInputs, draft: Draft, name: string): Machine {
  function made(of: Draft): Machine {
    const app = of.apps.find((each) => each.name === name);
    if (app !== undefined) return programOf(of, app);
    const backend = of.backends.find((each) => each.name === name) as Backend;
    const answer = { ...backend.answer, [STAND_IN_FIELD]: name };
    const { maker, settings } = backendCall(of, { ...backend, answer });
    return maker === "cache" ? cache(settings) : ({ [maker]: settings } as unknown as Machine);
  }
  const own = existing?.machines[name];
  if (own !== undefined && "named" in own) return own;
  const machine = existing && own ? (overlay(own, made(existing.base), made(draft)) as Machine) : made(draft);
  // One instance of each program is enough for discovery.
  if ("program" in machine) return { ...machine, count: 1 };
  return existing && own ? withNewVariables(machine, existing.base.apps[0], draft.apps[0]) : machine;
}

/**
 * Passes variables newly added to the main program on to a database's setup steps, which share that program's
 * settings.
 */
function withNewVariables(machine: Machine, base: App, app: App): Machine {
  const added = Object.entries(app.env).filter(([name, value]) => base.env[name] !== value);
  const [[kind, settings]] = Object.entries(machine) as [
    [string, { readonly setup?: ServiceProgram | ServiceProgram[] }],
  ];
  if (added.length === 0 || settings.setup === undefined) return machine;
  const setup = [settings.setup]
    .flat()
    .map((step) => ({ ...step, env: { ...step.env, ...Object.fromEntries(added) } }));
  return { [kind]: { ...settings, setup } } as unknown as Machine;
}

const namesStep = ({ root }: Draft, steps: Setup["steps"], problem: string): boolean =>
  steps.some(({ program }) => problem.includes(isAbsolute(program) ? relative(root, program) : program));

const isOfSetup = (draft: Draft, { schema, steps }: Setup, problem: string): boolean =>
  (schema !== undefined && /^schema|\.sql\b|has a command/.test(problem)) || namesStep(draft, steps, problem);

/**
 * Loads a backend. After each failure, retries without the failing part: the user's setup, the seeds, a
 * migration or the backend.
 */
async function prepare(
  draft: Draft,
  backend: Backend,
  inputs: BootInputs,
): Promise<BackendMachine | undefined> {
  const { name } = backend;
  const services = { machines: { [name]: machineOf(inputs, draft, name) }, operations: {} };
  const startMs = startMsOf(inputs.existing ?? {}, inputs);
  const forwards = forwardsOf(draft.apps.map((app) => machineOf(inputs, draft, app.name)));
  const key = JSON.stringify([
    hostsForwardedTo(name, forwards),
    startMs,
    draft.root,
    services,
    [...backend.routes],
    backend.answer,
    backend.kind === "http" && inputs.existing?.text,
  ]);
  // Use a new file name for each configuration, because an installed server is prepared only once per file
  // name.
  const file = join(draft.root, `draft-${prepared.size}.sim.ts`);
  const loading = memoized(prepared, key, () =>
    loadBackends(
      file,
      services,
      definitionOf(inputs, structuredClone(draft), file, [name]),
      machinesOf(file, services),
      { startMs, forwards },
    ).then((backends) => backends.get(name)),
  );
  try {
    return await loading;
  } catch (error) {
    if (!(error instanceof SystemFileError || error instanceof ProgramError)) throw error;
    const problem = error.message
      .replace(/^.*?system\.machines\.\S+ /, "")
      .replace(/\. If it cannot run.*/, "");
    const setup = backend === firstDatabase(draft) ? draft.setup : undefined;
    if (setup !== undefined && isOfSetup(draft, setup, problem)) {
      Object.assign(draft, { setup: undefined, setupProblem: problem.replace(/^setup: /, "") });
      return prepare(draft, backend, inputs);
    }
    const { seeds, migrations } = backend;
    const hasSteps = seeds.length + migrations.length > 0;
    if (backend.isGiven === true && !hasSteps) throw new SystemFileError(`${name}: ${problem}`);
    const isOfStep = error instanceof ProgramError || /^(?:setup|schema)|\.sql\b|has a command/.test(problem);
    if (!hasSteps || !isOfStep) {
      backend.leftOut = problem;
      return undefined;
    }
    const [first = []] = migrations;
    // Whether the error names the first migration. Seeds may use the same tool, so this does not prove that
    // it failed.
    const isOfFirst =
      typeof first === "string" ? !problem.startsWith("setup") : namesStep(draft, first, problem);
    const isOfSeeds = seeds.length > 0 && (!isOfFirst || namesStep(draft, seeds, problem));
    if (isOfSeeds) backend.seeds = [];
    const failed = isOfSeeds ? undefined : migrations.shift();
    if (isOfSeeds || migrations.length === 0)
      draft.notes.add(`${name} starts without ${isOfSeeds ? "seeds" : "migrations"}: ${problem}`);
    else if (typeof failed === "string")
      draft.notes.add(`${relative(draft.root, failed)} is not used: ${problem}`);
    return prepare(draft, backend, inputs);
  }
}

export async function boot<T>(draft: Draft, inputs: BootInputs, visit: Visit<T>): Promise<Boot<T>> {
  const { file } = inputs;
  await dropBrokenWorkers(draft, inputs);
  const working = structuredClone(draft);
  const all: Record<string, Machine> = Object.fromEntries(
    draft.apps.map(({ name }) => [name, machineOf(inputs, draft, name)]),
  );
  const backends = new Map<string, BackendMachine>();
  for (const backend of working.backends) {
    const loaded = backend.leftOut === undefined ? await prepare(working, backend, inputs) : undefined;
    if (loaded !== undefined) backends.set(backend.name, loaded);
    if (backend.leftOut === undefined) all[backend.name] = machineOf(inputs, working, backend.name);
  }
  const services = { machines: all, operations: {} };
  const machines = machinesOf(file, services);
  noteSystemSecrets(file, services, machines);
  await noteCopiedRows(file, services, machines);
  const programs = await loadPrograms(file, machines);
  const seen = new Map<App, Seen>();
  for (const app of draft.apps) {
    const products = productsOf(app);
    const watched = watchProgram(programs.get(app.name) as Program, (name) => isPartOf(products, name));
    programs.set(app.name, watched.program);
    seen.set(app, watched.seen);
  }
  let refusalLoop: string | undefined;
  let system: WatchedSystem;
  const deployment = {
    onBegin: (begun: WatchedSystem) => void (system = begun),
    file,
    machines,
    programs,
    backends,
    startMs: startMsOf(inputs.existing ?? {}, inputs),
    clients: definitionOf(inputs, working, file, Object.keys(all)),
    checks: {},
    ownChecks: [],
    trials: {},
    audit: undefined,
    onRefusalLoop: (problem: string) => void (refusalLoop ??= problem),
    recordsCalls: true,
    waitsForJobs: () => result !== undefined,
    variants: {},
  };
  const [app] = draft.apps;
  const first = seen.get(app) as Seen;
  let result: T | undefined;
  const errors: unknown[] = [];
  async function call(client: Client, hashed: readonly Hashed[]): Promise<void> {
    const isDead = (): boolean => first.starts >= STARTS_MAX && !first.isRunning();
    for (let ms = 0; ms < STARTUP_MS && first.listening.size === 0 && !isDead(); ms += STEP_MS)
      await client.sleep(STEP_MS);
    for (let ms = 0; ms < SETTLE_MS && !isDead(); ms += STEP_MS) await client.sleep(STEP_MS);
    const port = [
      inputs.port ?? inputs.existing?.operations?.port ?? 0,
      Number(variablesOf(app)["PORT"]),
      ...first.listening.keys(),
    ].find((each) => first.listening.has(each));
    first.isGivenUp = isDead();
    if (port === undefined || isDead()) return;
    if (port !== (inputs.port ?? port)) {
      const ports = [...first.listening.keys()].join(" and ");
      return void errors.push(new InitError(`--port ${inputs.port}: ${app.name} listens on ${ports}`));
    }
    first.needsExposing = isLoopback(first.listening.get(port) ?? "");
    if (first.needsExposing) return;
    const ofSetup = [...backends.values()].flatMap((each) => each.hashed ?? []);
    const rows = ofSetup.length + hashed.length === 0 ? [] : new EffectWatcher(system).readContents();
    await client.sleep(1);
    result = await visit(client, first, port, { ofSetup, ofStart: [...hashed], rows }).catch(
      (error: unknown) => void errors.push(error),
    );
    await client.sleep(machines.some(isCache) ? LOOP_MS : SETTLE_MS);
  }
  const { value: record, reads: missed } = await withStandInReads(() =>
    withHashes((hashed) =>
      runWithoutFaults(services, deployment, "", (client) => call(withOtherAddresses(client), hashed)),
    ),
  );
  if (errors.length > 0) throw errors[0];
  return { seen, record, logs: logsOf(record), working, missed, refusalLoop, result };
}

/** Drops the additional programs that cannot be loaded, since the first program may work without them. */
async function dropBrokenWorkers(draft: Draft, inputs: BootInputs): Promise<void> {
  const { file, existing } = inputs;
  for (const app of draft.apps.slice(1).filter(({ name }) => existing?.machines[name] === undefined)) {
    try {
      await loadPrograms(
        file,
        machinesOf(file, { machines: { [app.name]: machineOf(inputs, draft, app.name) }, operations: {} }),
      );
    } catch (error) {
      if (!(error instanceof SystemFileError || error instanceof ProgramError)) throw error;
      draft.apps.splice(draft.apps.indexOf(app), 1);
      draft.notes.add(`${app.name} is left out, since it cannot be loaded: ${error.message}`);
    }
  }
}

/**
 * Returns the last output of a program that exited or never started listening, and otherwise an empty string.
 */
export function troubleOf({ record, logs, seen }: Boot<unknown>, app: App): string {
  const ending = record.endings?.findLast(({ machine }) => machine === app.name);
  if (ending !== undefined || seen.get(app)?.listening.size !== 0) return ending?.lastWords ?? "";
  return lastWordsOf(logs.filter(({ machine }) => machine === app.name));
}

function logsOf({ logs = [] }: RunRecord): LogLine[] {
  const entries = new Map<string, LogLine>();
  try {
    for (const line of logs) {
      const key = `${line.machine} ${line.stream} ${line.atUs}`;
      entries.set(key, {
        ...line,
        text: `${entries.get(key)?.text ?? ""}${stripVTControlCharacters(line.text)}\n`,
      });
    }
  } catch {
    // The logs were too long to be kept, so return the entries collected so far.
  }
  return [...entries.values()];
}
