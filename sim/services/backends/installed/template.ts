/** A server that has started once, and of which each run gets a fork: see `native/template.c`. */
import { renameSync } from "node:fs";
import { WALL_START_MS } from "../../../engine/world/clocks/machine-clock.ts";
import { type Snapshot, snapshotOf } from "./data-folder.ts";
import type { ServerProcess } from "./server-process.ts";

/** Not the seed with which the files were prepared, or the server would draw the same ids again. */
const SEED = 1;

/** @returns the files that a fork needs; null if this server cannot be forked, and has to start for each run */
export function createTemplate(process: ServerProcess, snapshot: Snapshot): Snapshot | null {
  const { data, server } = process;
  const { bootMs = 0 } = server;
  data.restore(snapshot);
  process.start({}, { seed: SEED, wallMs: WALL_START_MS - bootMs });
  const untilUs = process.monoUs + bootMs * 1000;
  process.runUntil("start", () => process.isReady && process.deadlineUs > untilUs);
  if (!process.freeze()) return null;
  renameSync(data.path, `${data.path}-template`);
  return snapshotOf(`${data.path}-template`);
}
