/**
 * Writes the CPU time of each test file, the most costly first. It counts the processes and servers that a
 * file starts.
 */
import { writeFileSync } from "node:fs";
import { relative } from "node:path";
import type { Reporter } from "vitest/node";
import { cpuMsByFile, type Sample } from "./by-file.ts";
import { childrenOf, cpuMsOfProcess, cpuMsOfThread, cpuMsOfTree, threadsOf } from "./process-tree.ts";

const SAMPLE_MS = 1000;
/** The times are written at this interval, so that an interrupted run keeps what it has measured. */
const WRITE_MS = 30_000;

export function cpuTimeReporter(output: string): Reporter {
  const samples: Sample<string>[] = [];
  /**
   * The paths of the running files. Vitest replaces a file's object after collecting its tests, so the object
   * cannot be the key.
   */
  const running = new Set<string>();
  const threads = new Map<string, number | undefined>();
  /** The highest CPU time seen so far, by the id of a thread or child process. */
  const highestMs = new Map<number, number>();
  let lastTotalMs = 0;

  /**
   * Never returns less than zero: the total of a process tree drops when a process loses its parent, as
   * Chromium's processes do.
   */
  function growthOf(id: number, nowMs: number): number {
    const beforeMs = highestMs.get(id) ?? 0;
    highestMs.set(id, Math.max(beforeMs, nowMs));
    return Math.max(0, nowMs - beforeMs);
  }

  function sample(): void {
    const { pid } = process;
    let totalMs = cpuMsOfProcess(pid);
    const msByThread = new Map<number, number>();
    for (const thread of threadsOf(pid)) {
      let grownMs = growthOf(thread, cpuMsOfThread(pid, thread));
      for (const child of childrenOf(pid, thread)) {
        const treeMs = cpuMsOfTree(child);
        totalMs += treeMs;
        grownMs += growthOf(child, treeMs);
      }
      msByThread.set(thread, grownMs);
    }
    samples.push({ files: [...running], msByThread, totalMs: totalMs - lastTotalMs });
    lastTotalMs = totalMs;
  }

  function write(): void {
    const costs = [...cpuMsByFile(samples, (file) => threads.get(file))];
    const lines = costs
      .toSorted(([, a], [, b]) => b - a)
      .map(([file, ms]) => `${(ms / 1000).toFixed(1).padStart(6)} s  ${relative(".", file)}\n`);
    writeFileSync(output, lines.join(""));
  }

  return {
    // Vitest evaluates its configuration once for each project, but uses only one of the reporters.
    onInit() {
      setInterval(sample, SAMPLE_MS).unref();
      setInterval(write, WRITE_MS).unref();
    },
    onTestModuleQueued(file) {
      sample();
      running.add(file.moduleId);
    },
    onTestModuleEnd(file) {
      sample();
      running.delete(file.moduleId);
      threads.set(file.moduleId, (file.meta() as { thread?: number }).thread);
    },
    onTestRunEnd: write,
  };
}
