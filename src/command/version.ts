import { createRequire } from "node:module";

export const VERSION = (createRequire(import.meta.url)("cache-sim/package.json") as { version: string })
  .version;
