/** Loaded into a server: tells the parent the CPU time of long turns of the event loop, garbage collection included. */
import { cpuReader } from "./turns.ts";

const EVERY_MS = 5;
const LONG_MS = 5;

const readCpuMs = cpuReader();
let beforeMs = readCpuMs();
setInterval(() => {
  const nowMs = readCpuMs();
  if (nowMs - beforeMs > LONG_MS) process.send?.(nowMs - beforeMs);
  beforeMs = nowMs;
}, EVERY_MS).unref();
