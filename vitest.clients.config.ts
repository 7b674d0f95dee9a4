import { defineConfig } from "vitest/config";
import usual from "./vitest.config.ts";

const { pool } = usual.test ?? {};

/** Packages that services use, which have dependencies of their own: `npm run test:apps`, `npm run test:clients`, `npm run test:public-bugs`. */
export default defineConfig({
  ...usual,
  test: { pool, maxWorkers: 1, include: ["test/{apps,clients,public-bugs}/*.test.ts"], testTimeout: 300_000 },
});
