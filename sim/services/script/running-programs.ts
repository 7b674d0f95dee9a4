/** Runs a script's calls inside the simulated programs, and keeps those programs alive between calls. */
import { memoized } from "../../engine/kernel/collections.ts";
import type { Simulation } from "../../engine/run/simulation.ts";
import type { Deployment } from "../machine-file/deployment.ts";
import type { StartedInstance } from "../nodejs/start-instance.ts";
import { exportNames } from "../nodejs/program/exports.ts";

interface ProgramTask {
  /** Runs in the program's context, once its modules are evaluated and its machine is not paused. */
  run(exports: object): void;
  /**
   * Called if the program is down, or stops before the task ends. @param exports the program's exports when
   * it last ran
   */
  stopped(exports: object | undefined): void;
}

interface ProgramState {
  /** The unfinished tasks, in call order. */
  readonly tasks: Set<ProgramTask>;
  /** The running program, or undefined while it is down or starting. */
  instance?: StartedInstance | undefined;
  exports?: object;
  isKeptAlive: boolean;
  /** Whether the program exited normally before the script's first call, and is about to be restarted. */
  isRestarting?: boolean;
}

const STARTING_US_MAX = 10_000_000;

export class RunningPrograms {
  private readonly simulation: () => Simulation;
  private readonly deployment: Deployment;
  private readonly states = new Map<string, ProgramState>();

  constructor(deployment: Deployment, simulation: () => Simulation) {
    this.simulation = simulation;
    this.deployment = deployment;
  }

  started(name: string, instance: StartedInstance): void {
    const state = this.stateOf(name);
    state.isRestarting = false;
    const evaluated = (exports: object): void => {
      if (instance.isOver) return;
      Object.assign(state, { instance, exports });
      if (this.deployment.isInline === true && exportNames(exports).length > 0) state.isKeptAlive = true;
      if (state.isKeptAlive) keepAlive(instance);
      for (const task of state.tasks) this.enter(name, instance, () => task.run(exports));
    };
    // Ignore a rejection here, because the instance reports a failed start itself.
    instance.exports.then(evaluated, () => {});
  }

  stopped(name: string): void {
    const { host, kernel } = this.simulation();
    const state = this.stateOf(name);
    const ending = host?.endings?.().findLast(({ machine }) => machine === name);
    const { restart = "always" } =
      this.deployment.machines.find((each) => each.name === name)?.settings ?? {};
    const hasFinished = ending?.atUs === kernel.nowUs && ending.how === "with code 0";
    state.isRestarting = hasFinished && !state.isKeptAlive && restart === "always";
    state.instance = undefined;
    for (const task of state.tasks) task.stopped(state.exports);
    state.tasks.clear();
  }

  /**
   * Whether a program defined in the test file is still in its top-level `await`. That may never end, so
   * there is a time limit.
   */
  isStarting(name: string): boolean {
    // A server shipped with the simulator is ready once its port is open, because its top-level `await` lasts
    // until it shuts down.
    if (this.deployment.machines.some((each) => each.name === name && each.port !== null)) return false;
    const { kernel, world } = this.simulation();
    const isRecent = kernel.nowUs - world.machine(name).bootedAtUs < STARTING_US_MAX;
    return this.deployment.isInline === true && isRecent && this.stateOf(name).instance === undefined;
  }

  /**
   * Queues a task. @returns a function that ends the task, and returns false if the program has stopped
   * meanwhile
   */
  add(name: string, task: ProgramTask): () => boolean {
    const state = this.stateOf(name);
    const { instance, exports, isKeptAlive, isRestarting } = state;
    state.isKeptAlive = true;
    if (this.simulation().world.machine(name).isUp || isRestarting === true) state.tasks.add(task);
    else task.stopped(exports);
    if (instance !== undefined && !isKeptAlive) keepAlive(instance);
    if (instance !== undefined) this.enter(name, instance, () => task.run(exports as object));
    return () => state.tasks.delete(task);
  }

  /** Runs work inside a program. It schedules a new event, because only one program may run per event. */
  private enter(name: string, instance: StartedInstance, work: () => void): void {
    const { kernel, world } = this.simulation();
    const machine = world.machine(name);
    kernel.schedule(kernel.nowUs, 0, machine.lane, kernel.cause, () =>
      machine.enter(() => instance.enter(work)),
    );
  }

  private stateOf(name: string): ProgramState {
    return memoized(this.states, name, () => ({ tasks: new Set(), isKeptAlive: false }));
  }
}

/** Keeps a program from exiting until SIGTERM or SIGINT, as an open IPC channel to a parent process would. */
function keepAlive(instance: StartedInstance): void {
  const { end } = instance;
  const deliver = end.signal.bind(end);
  instance.hold(1, "PipeWrap");
  end.signal = (signal) => {
    if (signal === "SIGTERM" || signal === "SIGINT") {
      end.signal = deliver;
      instance.hold(-1, "PipeWrap");
    }
    deliver(signal);
  };
}
