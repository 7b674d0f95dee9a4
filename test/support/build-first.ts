/**
 * Vitest's global setup. Tests import built code, so this rebuilds a stale build before each run, in watch
 * mode too.
 */
import { execFileSync } from "node:child_process";
import type { TestProject } from "vitest/node";
import { isFull } from "./depth.ts";

export function setup(project: TestProject): void {
  // Every project inherits this file, and one build serves them all.
  if (!project.isRootProject()) return;
  // A test that starts Vitest itself, or a batch of `.ci/release`, must not replace the build that other
  // tests are using.
  if (process.env["VITEST_WORKER_ID"] !== undefined || process.env["TEST_BATCH"] === "1") return;
  const purpose = process.env["npm_lifecycle_event"] === "test" && !isFull ? "test" : "all";
  const build = (): void => {
    execFileSync(process.execPath, ["build/ready.js", purpose], {
      cwd: project.config.root,
      stdio: "inherit",
    });
  };
  // `npm test` has just made this build.
  if (purpose !== "test") build();
  project.onTestsRerun(build);
}
