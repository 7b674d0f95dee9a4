/** Watches all stores of one run. Each does its work in an event of its own machine, and only if it may have changed. */
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import { backgroundCause } from "../../engine/kernel/cause.ts";
import { type Kernel, WORLD_LANE } from "../../engine/kernel/kernel.ts";
import type { BuiltWorld } from "../../engine/world/world.ts";
import type { BackendProgram, KeptDatabase } from "../backends/backend-machine.ts";
import { UnavailableError } from "../backends/store-access.ts";
import type { ProgramInstance } from "../nodejs/program-instance.ts";
import { type Effect, netOf, type SystemEffects } from "./effect.ts";
import { type Change, createRanges, type Description } from "./store.ts";
import { type NamedStore, openStores, type WatchedMachine } from "./watched-stores.ts";
import type { StoredState } from "./stored-state.ts";

export interface WatchedSystem {
  readonly kernel: Kernel;
  readonly world: BuiltWorld;
  readonly machines: readonly WatchedMachine[];
  /** By service. */
  readonly backends: ReadonlyMap<string, BackendProgram>;
  /** By machine, for those that are up. */
  readonly instances: ReadonlyMap<string, ProgramInstance>;
  /** What listening clients have received since the last `take`. No store has it, so there is nothing to undo. */
  readonly pushes?: Effect[];
}

interface StoreEffect extends Effect, Change {
  /** Its index among the stores. */
  readonly store: number;
}

interface Watched extends NamedStore {
  /** As of the last time that it was read. NaN makes it be read again. */
  version: number;
  /** All since watching began, with the work of `undo`. Null before. */
  history: StoreEffect[] | null;
  /** What the next `take` adds up. */
  unreported: StoreEffect[];
  restore?: ((undoAll: () => void) => void) | undefined;
  /** Why its last work has failed. */
  error: Error | null;
}

/** How much virtual time a store gets that is locked or down. A transaction of a background job is over within the first. */
const PATIENCE_MS = { brief: 100, long: 100_000 };
/** For the connections of killed programs to close, and for providers to finish their requests. */
const CLOSING_MS = 1000;

export class EffectWatcher {
  private readonly system: WatchedSystem;
  private readonly stores: readonly Watched[];
  private hasBegun = false;
  private eventCount = 0;

  constructor(system: WatchedSystem) {
    this.system = system;
    this.stores = openStores(system.world, system.machines, system.backends).map((named) => ({
      ...named,
      version: NaN,
      history: null,
      unreported: [],
      error: null,
    }));
  }

  /** Begins now, also if it has begun before. Call it between the events of a run. @throws Error if a store cannot be read */
  async watch(): Promise<SystemEffects> {
    const { stores, system } = this;
    this.hasBegun = true;
    for (const { hook } of stores) if (hook) hook.beforeClient = null;
    await this.require("watch", (each) => {
      this.begin(each);
      each.restore = each.store.save?.();
    });
    // A job that has done its work is not run again.
    const programs = system.machines
      .filter(
        ({ name, file, settings: { restart = "always" } }) =>
          file !== null && (restart === "always" || system.instances.has(name)),
      )
      .map(({ name }) => name);
    return {
      take: () => this.take(),
      undo: (effects) => this.undo(effects as readonly StoreEffect[]),
      load: (state) => this.load(state),
      uncaptured: () => this.uncaptured(),
      separateIds: () => {
        const claim = createRanges();
        return this.require("separate the ids of", ({ name, store }) => {
          if (system.world.isInUse(name)) store.separateIds?.(claim);
        });
      },
      reboot: (atUs = 0) =>
        this.restart([...programs, CLIENTS], async () => {
          if (atUs > system.kernel.nowUs) await system.kernel.run(atUs);
          await this.reset();
        }),
      restartPrograms: () => this.restart(programs),
    };
  }

  /** In place of watching, and within an event. The list is filled before time moves on, from the stores that can be read. */
  readContents(): readonly Description[] {
    const rows: Description[] = [];
    for (const each of this.stores)
      this.schedule(each, () => {
        for (const row of each.store.contents?.() ?? each.store.take()) rows.push(row);
        each.server?.close?.();
      });
    return rows;
  }

  /** In place of watching, and within an event. @returns tells whether it has worked, once time has moved on */
  scheduleSeparateIds(): () => boolean {
    const claim = createRanges();
    const stores = this.stores.filter(
      ({ name, store }) => "separateIds" in store && this.system.world.isInUse(name),
    );
    for (const each of stores)
      this.schedule(each, () => {
        each.store.separateIds?.(claim);
        each.server?.close?.();
      });
    return () => stores.every(({ error }) => error === null);
  }

  /** For invariants. Call it before the machines start: a server is prepared before its first client can take a lock. */
  record(): void {
    for (const each of this.stores) {
      if (each.hook === undefined) continue;
      each.hook.beforeClient = () =>
        this.attempt(each, () => (this.hasBegun ? this.beginRecording(each) : each.store.prepare?.()));
    }
  }

  /** Called for each operation of a client. A server that is unavailable at the first begins before it serves anybody. */
  operationBegins(): void {
    if (this.hasBegun) return;
    this.hasBegun = true;
    for (const each of this.stores) this.schedule(each, () => this.beginRecording(each));
  }

  /** For `effectsOf`. Call it when the run is over: after the backends are kept, and before the programs are released. */
  keep(): KeptDatabase {
    const begun = this.stores.filter(({ history }) => history !== null);
    this.system.kernel.inspect(() => {
      for (const each of begun) this.enter(each, () => this.read(each));
    });
    // A server that could never begin has served nobody since.
    const isUnused = ({ server, history, error }: Watched): boolean =>
      server !== undefined && history === null && isTransient(error);
    const failed = this.stores.find((each) => each.error !== null && !isUnused(each));
    return {
      kind: "effects",
      query() {
        if (failed !== undefined) throw failure("read the effects on", failed);
        return netOf(begun.flatMap(({ history }) => history ?? [])).map(
          ({ store: _store, place: _place, stored: _stored, ...effect }) => effect,
        );
      },
    };
  }

  private begin(each: Watched): void {
    this.read(each);
    each.history = [];
    each.unreported = [];
  }

  private beginRecording(each: Watched): void {
    if (each.history !== null) return;
    this.begin(each);
    // It would count against the server's limit.
    each.server?.close?.();
  }

  private read(each: Watched): void {
    const store = this.stores.indexOf(each);
    each.version = NaN;
    for (const change of each.store.take()) {
      const effect = { machine: each.name, ...change, store };
      each.history?.push(effect);
      each.unreported.push(effect);
    }
    each.version = each.store.version();
  }

  private async take(): Promise<Effect[]> {
    const changed = this.stores.filter(({ store, version }) => store.version() !== version);
    await this.onEach(changed, PATIENCE_MS.brief, (each) => this.read(each));
    const broken = changed.find(({ error }) => error !== null && !isTransient(error));
    if (broken !== undefined) throw failure("read the effects on", broken);
    return netOf([
      ...this.stores.flatMap(({ error, unreported }) => (error === null ? unreported.splice(0) : [])),
      ...(this.system.pushes?.splice(0) ?? []),
    ]);
  }

  private async uncaptured(): Promise<string[]> {
    const servers = this.stores.filter(
      ({ name, store }) => "uncaptured" in store && this.system.world.isInUse(name),
    );
    const found = new Map<Watched, string[] | undefined>();
    await this.onEach(servers, PATIENCE_MS.long, (each) => void found.set(each, each.store.uncaptured?.()));
    return servers
      .flatMap((each) =>
        (found.get(each) ?? ["data that could not be listed"]).map((data) => `${data} on ${each.name}`),
      )
      .sort();
  }

  private async undo(effects: readonly StoreEffect[]): Promise<boolean> {
    // What could not be read is missing from the effects.
    if (this.stores.some(({ error }) => error !== null)) return false;
    const net = netOf(effects);
    const touched = this.stores.filter((_, index) => net.some(({ store }) => store === index));
    await this.onEach(touched, PATIENCE_MS.brief, (each) => {
      const own = net.filter(({ store }) => this.stores[store] === each);
      each.version = NaN;
      each.store.undo(own);
      // They cancel what the store reports of the undo.
      each.unreported = each.unreported.concat(own);
    });
    return touched.every(({ error }) => error === null);
  }

  private async load({ stores, database, aheadMs }: StoredState): Promise<void> {
    const { kernel, world, machines, backends } = this.system;
    kernel.schedule(kernel.nowUs, 0, WORLD_LANE, this.nextCause(), () => {
      for (const { name, service, file } of machines) {
        // Once its clock has gone back, it never sleeps, and idle time costs many times the CPU time.
        if (backends.get(service)?.store?.kind === "mongodb") continue;
        const { hardware } = world.machine(name);
        hardware.lift(this);
        hardware.impose(this, { aheadUs: 1000 * (file === null ? aheadMs.others : aheadMs.programs) });
      }
    });
    await kernel.run(kernel.nowUs);
    await this.require("load a state into", (each) => {
      if (each.store.load === undefined || !world.isInUse(each.name)) return;
      this.read(each);
      each.version = NaN;
      each.store.load((kind) => stores.get(kind) ?? new Map(), database);
    });
  }

  private async restart(all: readonly string[], meanwhile?: () => Promise<void>): Promise<void> {
    const { kernel, world } = this.system;
    const machines = all.filter((machine) => world.isInUse(machine));
    const atOnce = (work: (machine: string) => void): void =>
      void kernel.schedule(kernel.nowUs, 0, WORLD_LANE, this.nextCause(), () => machines.forEach(work));
    // Out of use, so that no supervisor starts them early.
    atOnce((machine) => world.dismiss(machine, false));
    await kernel.run(kernel.nowUs + CLOSING_MS * 1000);
    await meanwhile?.();
    atOnce((machine) => world.employ(machine));
    await kernel.run(kernel.nowUs);
  }

  private reset(): Promise<void> {
    return this.require("reset", (each) => {
      const undoAll = (): void => {
        this.read(each);
        const net = netOf(each.history ?? []);
        if (net.length > 0) each.store.undo(net);
      };
      if (each.restore === undefined) undoAll();
      else each.restore(undoAll);
      each.version = NaN;
      each.history = netOf(each.history ?? []);
      each.unreported = [...each.history];
    });
  }

  private async require(action: string, work: (each: Watched) => void): Promise<void> {
    await this.onEach(this.stores, PATIENCE_MS.long, work);
    const failed = this.stores.find(({ error }) => error !== null);
    if (failed !== undefined) throw failure(action, failed);
  }

  /** Lets time pass only for stores that are unavailable. */
  private async onEach(
    stores: readonly Watched[],
    patienceMs: number,
    work: (each: Watched) => void,
  ): Promise<void> {
    const { kernel } = this.system;
    for (let left = stores, waitMs = 1; left.length > 0; waitMs *= 2) {
      for (const each of left) this.schedule(each, () => work(each));
      await kernel.run(kernel.nowUs);
      left = 2 * waitMs > patienceMs ? [] : left.filter(({ error }) => isTransient(error));
      if (left.length > 0) await kernel.run(kernel.nowUs + waitMs * 1000);
    }
  }

  /** It does not wait for a machine that is paused or busy. */
  private schedule(each: Watched, work: () => void): void {
    const { kernel, world } = this.system;
    kernel.schedule(kernel.nowUs, 0, WORLD_LANE, this.nextCause(), () => {
      kernel.enterLane(world.machine(machineOf(each)).lane);
      this.enter(each, work);
    });
  }

  private enter(each: Watched, work: () => void): void {
    const instance = this.system.instances.get(machineOf(each));
    if (instance?.isOver === false) instance.enter(() => this.attempt(each, work));
    else this.attempt(each, work);
  }

  /** An error must not reach the program in whose event this is. */
  private attempt(each: Watched, work: () => void): void {
    try {
      work();
      each.error = null;
    } catch (error) {
      each.error = error as Error;
      each.version = NaN;
    }
  }

  private nextCause() {
    return backgroundCause(`effects#${++this.eventCount}`);
  }
}

const machineOf = ({ name, server }: Watched): string => server?.primary?.() ?? name;
const isTransient = (error: Error | null): boolean => error instanceof UnavailableError;
const failure = (action: string, { name, error }: Watched): Error =>
  new Error(`cannot ${action} ${name}: ${error?.message}`, { cause: error });
