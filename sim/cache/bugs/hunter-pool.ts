import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import { createControl } from "../../engine/threads/control.ts";
import type { SeedRange } from "../../engine/registry/job.ts";
import { builtModule } from "../../engine/files/package-files.ts";
import { startThreads } from "../../engine/threads/worker-threads.ts";
import type { Hunt } from "./hunt.ts";

export interface HuntTask {
  readonly bug: string;
  readonly scenario: Scenario;
  readonly seeds: SeedRange;
}

export interface Hunters {
  readonly workerCount: number;
  hunt(task: HuntTask): Promise<Hunt>;
  /** Stops every bug search after its current seed. */
  stop(): void;
  /** Terminates the worker threads, abandoning their searches for bugs. */
  close(): Promise<void>;
}

export interface HunterSetup {
  readonly bankModule: string;
  readonly control: SharedArrayBuffer;
}

/** @param bankModule a JavaScript module that exports `bugs` and `invariants` */
export function startHunters(bankModule: URL, workers: number): Hunters {
  const control = createControl(workers);
  const setup: HunterSetup = { bankModule: bankModule.href, control: control.buffer };
  const threads = startThreads<HuntTask, Hunt>(builtModule("hunter"), workers, setup);
  return {
    workerCount: workers,
    hunt: (task) => threads.perform(task),
    stop: () => control.requestStop(),
    close: () => threads.close(),
  };
}
