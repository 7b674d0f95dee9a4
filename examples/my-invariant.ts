/**
 * An invariant, which must hold in every run. These commands check it and shrink a run that breaks it:
 *
 *     npx cache-sim run partition-heal --invariant ./my-invariant.ts
 *     npx cache-sim shrink partition-heal --policy abd --seed 1 --invariant ./my-invariant.ts
 *
 * It limits latency. `check` gets everything that is known about a finished run: its plan, the operations of
 * the clients (`run.history`, times in microseconds of virtual time), what each machine stored in the end
 * (`run.machines`), and which lives crashed. It must be pure: no clock, no randomness, no state between runs.
 */
import type { OwnInvariant } from "cache-sim/sim";

const WAIT_MS_MAX = 400;

export const invariant: OwnInvariant = {
  summary: "No client waits longer than 400 ms for an answer.",
  // A violation is a failure whatever the policy promises. With false it is only a measurement.
  // isUnconditional: false,
  // Cutting a run short can never break it, so shrinking may end a plan early.
  isPrefixClosed: true,
  check(run) {
    const slow = run.history.filter(({ callUs, returnUs }) => returnUs - callUs > WAIT_MS_MAX * 1000);
    const [first] = slow;
    if (first === undefined) return [];
    return [
      {
        summary: `${slow.length} operations took longer than ${WAIT_MS_MAX} ms, the first was ${first.kind} ${first.id}`,
        // The certificate: the few operations that prove the violation. Reports show them, and shrinking
        // keeps them.
        operations: [first],
      },
    ];
  },
};
