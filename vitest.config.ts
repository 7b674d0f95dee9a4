import { availableParallelism } from "node:os";
import { fileURLToPath } from "node:url";
import { configDefaults, defineConfig } from "vitest/config";
import { COMPILED_FILES, compiledCode } from "./test/support/compiled-code.ts";

/** Measure, patch or kill the thread or process that they run in, which no other test may see. */
const APART = [
  "test/engine/kernel/tripwire.test.ts",
  "packages/clock/test/system-clock.test.ts",
  "packages/*/test/*-{memory,cost}.test.ts",
];

const ROOTS = "{test,packages/*/test,examples}";
/** These have a configuration of their own, because they need a browser or other packages. */
const ELSEWHERE = [...configDefaults.exclude, "test/{apps,browser,clients,public-bugs}/**"];
const LONGER = "**/*.{slow,full}.test.ts";

/** These replace exports of the product, which only works with sources. */
const PATCHING = ["test/fuzz/entry.slow.test.ts", "test/fuzz/planted-bugs/*.slow.test.ts"];
const PATIENCE = { testTimeout: 600_000, hookTimeout: 180_000 };

/** Workspace packages resolve to their sources, so that short tests need no build. */
const FROM_SOURCES = {
  extends: true as const,
  resolve: { conditions: ["source"] },
  ssr: { resolve: { conditions: ["source"] } },
};

/** The suffix of a file says when it runs: `.slow` in every run of CI, `.full` before a release. Both need a build. */
const longer = (name: string) => ({
  extends: true as const,
  plugins: [compiledCode()],
  test: {
    name,
    include: [`${ROOTS}/**/*.${name}.test.ts`],
    exclude: [...ELSEWHERE, ...PATCHING],
    isolate: false,
    server: { deps: { external: [COMPILED_FILES] } },
    ...PATIENCE,
  },
});

export default defineConfig({
  resolve: {
    // The examples import the package by its name, as its users do.
    alias: {
      "cache-sim/vitest": fileURLToPath(new URL("sim/cli/entries/vitest.ts", import.meta.url)),
      "cache-sim/fast-check": fileURLToPath(new URL("sim/cli/entries/fast-check.ts", import.meta.url)),
      "cache-sim/sim": fileURLToPath(new URL("sim/cli/entries/index.ts", import.meta.url)),
      "cache-sim/system": fileURLToPath(new URL("sim/cli/entries/system.ts", import.meta.url)),
      "cache-sim": fileURLToPath(new URL("src/index.ts", import.meta.url)),
    },
  },
  test: {
    pool: "threads",
    maxWorkers: availableParallelism(),
    testTimeout: 20_000,
    projects: [
      {
        ...FROM_SOURCES,
        test: {
          // One thread loads the code once for all of its files: a run leaves nothing behind in it.
          name: "together",
          isolate: false,
          include: [`${ROOTS}/**/*.test.ts`],
          exclude: [...ELSEWHERE, ...APART, LONGER],
        },
      },
      { ...FROM_SOURCES, test: { name: "apart", include: APART, exclude: [...ELSEWHERE, LONGER] } },
      longer("slow"),
      { ...FROM_SOURCES, test: { name: "slow-patching", include: PATCHING, ...PATIENCE } },
      longer("full"),
    ],
  },
});
