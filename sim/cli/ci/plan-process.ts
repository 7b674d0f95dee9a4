/**
 * Runs plans one at a time in a checkout, with the public library of the cache-sim that is installed there.
 */
import { spawn } from "node:child_process";
import type { Violation } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { ComparedCheckout } from "./base-checkout.ts";

/** Returns the violations of a run, or null if the plan was rejected or its run did not end. */
export type PlanRunner = (plan: Plan, eventsMax?: number) => Promise<readonly Violation[] | null>;

const SCRIPT = `const { run } = require("node:module").createRequire(process.argv[1])("cache-sim/sim");
process.on("message", ([plan, options]) =>
  run(plan, options).then(({ violations }) => process.send([violations]), () => process.send([null])));`;

/** Starts a process that runs plans until the signal aborts, which also ends user code that never yields. */
export function startPlanProcess({ folder, bin = "" }: ComparedCheckout, signal: AbortSignal): PlanRunner {
  const child = spawn(process.execPath, ["-e", SCRIPT, bin], {
    cwd: folder,
    stdio: ["ignore", "ignore", "ignore", "ipc"],
    serialization: "advanced",
    signal,
  });
  const ended = new Promise<null>((done) => child.on("error", () => done(null)).on("exit", () => done(null)));
  // One listener serves all plans. A listener for each plan would never be removed once the process has
  // ended.
  let onReply: ((violations: Violation[] | null) => void) | undefined;
  child.on("message", ([violations]: [Violation[] | null]) => onReply?.(violations));
  return async (plan, eventsMax) => {
    if (!child.connected) return null;
    child.send([plan, { eventsMax }]);
    return Promise.race([new Promise<Violation[] | null>((done) => (onReply = done)), ended]);
  };
}
