import { inBackground } from "@phyxius/clock";
import { createRootSupervisor } from "@phyxius/process";
import {
  type BackgroundKit,
  type BackgroundProcess,
  type BackgroundWork,
  FAILURE_TRIGGER,
} from "./background.ts";
import { createExpiryProcess } from "./expiry.ts";
import { createHealthProcess } from "./health.ts";
import { createHintsProcess } from "./hints.ts";
import { createRepairProcess, type RepairHost } from "./repair.ts";
import { createStatisticsProcess } from "./statistics.ts";

export type BackgroundProcesses = Readonly<
  Record<BackgroundWork, (kit: BackgroundKit, host: RepairHost) => BackgroundProcess>
>;

export const PROCESSES: BackgroundProcesses = {
  expiry: createExpiryProcess,
  health: (kit) => createHealthProcess(kit),
  statistics: createStatisticsProcess,
  repair: createRepairProcess,
  hints: createHintsProcess,
};

/** The supervised processes of one node. */
export interface Background {
  readonly names: readonly BackgroundWork[];
  /** Makes the named process throw, so that its supervisor restarts it. */
  readonly fail: (name: string) => void;
  readonly stop: () => Promise<void>;
}

export function startBackground(
  works: readonly BackgroundWork[],
  kit: BackgroundKit,
  host: RepairHost,
  processes: BackgroundProcesses,
): Background {
  const supervisor = createRootSupervisor({ clock: inBackground(kit.clock), random: kit.random });
  const running = works.map((work) => supervisor.spawn(processes[work](kit, host), undefined));
  return {
    names: works,
    fail: (name) => void running.find((process) => process.name === name)?.send(FAILURE_TRIGGER),
    stop: () => supervisor.stop(),
  };
}
