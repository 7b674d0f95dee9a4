/**
 * Reads CPU times from Linux's /proc. See proc_pid_stat(5). A process or thread may end at any moment, and
 * then counts as 0.
 */
import { readdirSync, readFileSync } from "node:fs";

/** The times in /proc are clock ticks, which last 10 ms on all common processors. */
const TICK_MS = 10;

function attempt<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/**
 * Sums the first `fieldCount` of the fields utime, stime, cutime and cstime. The program's name precedes them
 * and may contain spaces.
 */
function cpuMsIn(folder: string, fieldCount: 2 | 4): number {
  const stat = attempt(() => readFileSync(`${folder}/stat`, "utf8")) ?? "";
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return fields.slice(11, 11 + fieldCount).reduce((sum, ticks) => sum + Number(ticks) * TICK_MS, 0);
}

export const threadsOf = (pid: number): number[] =>
  attempt(() => readdirSync(`/proc/${pid}/task`).map(Number)) ?? [];

export const childrenOf = (pid: number, thread: number): number[] =>
  attempt(() => readFileSync(`/proc/${pid}/task/${thread}/children`, "utf8").match(/\d+/g)?.map(Number)) ??
  [];

export const cpuMsOfThread = (pid: number, thread: number): number =>
  cpuMsIn(`/proc/${pid}/task/${thread}`, 2);

/** The CPU time of a process and of its children that have ended. */
export const cpuMsOfProcess = (pid: number): number => cpuMsIn(`/proc/${pid}`, 4);

/** The CPU time of a process and all its descendants. */
export function cpuMsOfTree(pid: number): number {
  const ownMs = cpuMsOfProcess(pid);
  const children = threadsOf(pid).flatMap((thread) => childrenOf(pid, thread));
  return children.reduce((sum, child) => sum + cpuMsOfTree(child), ownMs);
}
