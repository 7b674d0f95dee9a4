#!/usr/bin/env node
import "./server-flags.js";
import { start } from "./start.js";

await start("phyxius-cache", () => import("../dist/bundle/phyxius-cache.js"));
