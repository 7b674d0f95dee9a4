import { resolve } from "node:path";
import { defineConfig, mergeConfig } from "vitest/config";

export default defineConfig(() =>
  mergeConfig(
    { resolve: { alias: { "@": resolve(__dirname, "src") } } },
    { test: { setupFiles: "test/setup.cjs", clearMocks: true, env: { COLOUR: "red" } } },
  ),
);
