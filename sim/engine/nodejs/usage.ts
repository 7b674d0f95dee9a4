/**
 * The memory usage that simulated programs see. It is constant, because real usage depends on the garbage
 * collector.
 */

const MEMORY = {
  rss: 67_108_864,
  heapTotal: 33_554_432,
  heapUsed: 16_777_216,
  external: 1_048_576,
  arrayBuffers: 65_536,
};
const FREE_BYTES = 2_147_483_648;
const BYTES_PER_KIB = 1024;

/** The result of `process.resourceUsage()`. Code takes no CPU time on a simulated machine. */
const RESOURCES = {
  userCPUTime: 0,
  systemCPUTime: 0,
  maxRSS: MEMORY.rss / BYTES_PER_KIB,
  sharedMemorySize: 0,
  unsharedDataSize: 0,
  unsharedStackSize: 0,
  minorPageFault: 0,
  majorPageFault: 0,
  swappedOut: 0,
  fsRead: 0,
  fsWrite: 0,
  ipcSent: 0,
  ipcReceived: 0,
  signalsCount: 0,
  voluntaryContextSwitches: 0,
  involuntaryContextSwitches: 0,
};

const cpuUsage = process.cpuUsage.bind(process);

function noCpuUsage(since?: NodeJS.CpuUsage): NodeJS.CpuUsage {
  if (!since) return { user: 0, system: 0 };
  // Let Node validate the argument.
  cpuUsage(since);
  return { user: -since.user, system: -since.system };
}

export const usage = {
  memoryUsage: Object.assign(() => ({ ...MEMORY }), { rss: () => MEMORY.rss }),
  constrainedMemory: () => 0,
  availableMemory: () => FREE_BYTES,
  cpuUsage: noCpuUsage,
  ...("threadCpuUsage" in process && { threadCpuUsage: noCpuUsage }),
  resourceUsage: () => ({ ...RESOURCES }),
};
