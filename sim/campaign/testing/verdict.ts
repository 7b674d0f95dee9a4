import { relative } from "node:path";
import { commandLine } from "../report/text/command-line.ts";
import { renderViolation } from "../report/run/certificate.ts";
import { shownViolation } from "../report/run/without-keys.ts";
import { plainPage } from "../report/text/page.ts";
import type { Violation } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { outputText } from "../../engine/files/output.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { reasonOf } from "../search/findings.ts";
import type { Registry } from "../../engine/registry/registry.ts";

/**
 * The violations that make a test fail: all of them, or only those of promises and of unconditional
 * invariants.
 */
export function unexpectedIn(
  { plan, violations }: Outcome,
  registry: Registry,
  isStrict: boolean,
): readonly Violation[] {
  const whyExpected = reasonOf(registry, plan, isStrict);
  return violations.filter((violation) => whyExpected(violation) === null);
}

const message = (lines: readonly string[]): string => outputText(lines.join("\n"));

/** The message of a failing test: each violation with its certificate, and the command that replays it. */
export function failureText(
  { plan }: Outcome,
  unexpected: readonly Violation[],
  replayLine: string | null,
  page: string | null = null,
): string {
  const count = unexpected.length === 1 ? "1 promise" : `${unexpected.length} promises`;
  return message([
    `${plan.scenario} with seed ${plan.seed} breaks ${count} of ${plan.policy}:`,
    ...unexpected.flatMap((violation) => [
      "",
      ...renderViolation(shownViolation(violation, plan), null, plainPage),
    ]),
    ...(replayLine === null ? [] : ["", "See it again, event by event:"]),
    ...[page, replayLine].flatMap((way) => (way === null ? [] : [`  ${way}`])),
  ]);
}

/** The message of a test whose run ended with an error. */
export function errorText(
  { scenario, seed, policy }: Plan,
  error: unknown,
  replayLine: string | null,
): string {
  return message([
    `${scenario} with seed ${seed} could not end under ${policy}:`,
    `  ${String(error)}`,
    ...(replayLine === null ? [] : ["", "See it again:", `  ${replayLine}`]),
  ]);
}

/** The command that replays a plan. Paths are relative to the folder in which the tests were started. */
export function replayLineOf(file: string): string {
  return commandLine(["npx", "cache-sim", "replay", relative(process.cwd(), file)]);
}
