// How V8 runs a server. `cache-sim calibrate` gives its nodes the same.
import { getHeapStatistics, setFlagsFromString } from "node:v8";

const GROWTH = { percentMin: 25, percentMax: 200, bytes: 64 * 1_048_576, shareOfLimit: 1 / 32 };

/**
 * By default V8 lets the heap grow to four times what is live before it collects. Most of what a cache
 * allocates there stays live, so a quarter is enough. A small heap may grow by a fixed amount, or it would be
 * collected after every few thousand writes.
 */
function setHeapGrowth() {
  const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = getHeapStatistics();
  const wanted = (100 * Math.min(GROWTH.bytes, GROWTH.shareOfLimit * limitBytes)) / usedBytes;
  const percent = Math.min(GROWTH.percentMax, Math.max(GROWTH.percentMin, Math.round(wanted)));
  setFlagsFromString(`--heap-growing-percent=${percent}`);
}

setHeapGrowth();
setInterval(setHeapGrowth, 1000).unref();
// Commands in flight survive a collection and die soon after. V8 would conclude that all of them belong in
// the old generation.
setFlagsFromString("--no-allocation-site-pretenuring");
// So little is copied that helper threads cost more than they save.
setFlagsFromString("--no-parallel-scavenge");
