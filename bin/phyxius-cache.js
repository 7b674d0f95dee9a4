#!/usr/bin/env node
import { setFlagsFromString } from "node:v8";
import { start } from "./start.js";

// By default V8 lets the heap grow to four times what is live before it collects. Most of what a cache allocates there stays live.
setFlagsFromString("--heap-growing-percent=25");

await start("phyxius-cache", () => import("../dist/bundle/phyxius-cache.js"));
