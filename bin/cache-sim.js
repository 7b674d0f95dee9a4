#!/usr/bin/env node
import module from "node:module";
import process from "node:process";
import { start } from "./start.js";

// Before anything else is loaded, which takes a while: whoever interrupts that gets a sentence as well.
const interrupted = (code) => () => {
  process.stderr.write("interrupted: nothing was run\n");
  process.exit(code);
};
const onSigint = interrupted(130);
const onSigterm = interrupted(143);
process.on("SIGINT", onSigint);
process.on("SIGTERM", onSigterm);

/** For commands that have something to say when they are interrupted. */
function takeOver() {
  process.off("SIGINT", onSigint);
  process.off("SIGTERM", onSigterm);
}

// Node.js 22 and later keep compiled code on disk. Worker threads find the folder in the environment.
const { directory } = module.enableCompileCache?.() ?? {};
if (directory !== undefined) process.env.NODE_COMPILE_CACHE ??= directory;

await start("cache-sim", () => import("../dist/bundle/cli.js"), takeOver);
