// How V8 runs a server. `cache-sim calibrate` gives its nodes the same.
import { setFlagsFromString } from "node:v8";

// By default V8 lets the heap grow to four times what is live before it collects. Most of what a cache allocates there stays live.
setFlagsFromString("--heap-growing-percent=25");
// Commands in flight survive a collection and die soon after. V8 would conclude that all of them belong in the old generation.
setFlagsFromString("--no-allocation-site-pretenuring");
// So little is copied that helper threads cost more than they save.
setFlagsFromString("--no-parallel-scavenge");
