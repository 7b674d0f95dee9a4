import type { Job } from "../../../../engine/registry/job.ts";
import { alignedLines } from "../../text/columns.ts";
import type { Page } from "../../text/page.ts";
import { count, counted } from "../../text/units.ts";
import { visible, visibleAtMost } from "../../text/visible.ts";
import { indented, wrap } from "../../text/wrap.ts";

const FAULTS_NAMED_MAX = 4;

export interface IntroOptions {
  readonly jobs: readonly Job[];
  /** What runs: the name of a system, or a description of it. */
  readonly subject: string;
  /** Services have their own machines, whatever the scenarios say, and only their invariants judge the answers. */
  readonly isServices?: boolean;
  /** For example "seeds 1..20". */
  readonly seeds: string;
  /** What a policy promises in every run. */
  readonly promisesOf: (job: Job) => readonly string[];
}

/** Says what is going to happen, for new users. */
export function renderIntro(options: IntroOptions, page: Page): string[] {
  const { jobs, subject, isServices = false, seeds, promisesOf } = options;
  const { style, width } = page;
  const scenarios = [...new Map(jobs.map(({ scenario }) => [scenario.name, scenario])).values()];
  const policies = [...new Map(jobs.map((job) => [job.policy, job])).values()];
  const sizes = scenarios.map(({ cluster }) => cluster.machines.length);
  const [least, most] = [Math.min(...sizes), Math.max(...sizes)];
  const machines = least === most ? counted(most, "machine") : `${least} to ${most} machines`;
  const text =
    `${subject} runs on ${isServices ? "its own machines" : machines}, in virtual time: its code is real, all else is simulated, and every run can be repeated. ` +
    faultsText(scenarios.flatMap(({ faults }) => faults.map(({ kind }) => kind))) +
    (isServices
      ? "Clients call its operations meanwhile, and its promises are checked."
      : "Clients read and write meanwhile, and every answer is checked.");
  const under = policies.length === 1 ? "under one policy" : `each under ${count(policies.length)} policies`;
  return [
    ...wrap(text, width),
    "",
    `${counted(scenarios.length, "scenario")}, ${seeds}, ${under}:`,
    ...indented(
      alignedLines(
        policies.map((job) => [
          { text: visibleAtMost(job.policy, 40), set: style.strong },
          { text: promiseText(promisesOf(job)) },
        ]),
        ["left", "left"],
      ),
      "  ",
    ),
  ];
}

/** Names the most frequent kinds of faults. */
function faultsText(kinds: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const kind of kinds) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  if (counts.size === 0) return "";
  const names = [...counts].sort(([, a], [, b]) => b - a).map(([kind]) => kind.replaceAll("-", " "));
  const named = names.slice(0, FAULTS_NAMED_MAX).join(", ");
  const others = names.length - FAULTS_NAMED_MAX;
  const rest = others > 0 ? ` and ${counted(others, "more kind")}` : "";
  return `These faults happen: ${named}${rest}. `;
}

function promiseText(promises: readonly string[]): string {
  if (promises.length === 0) return "promises nothing";
  if (promises.includes("linearizable")) return "promises linearizability: it behaves like a single machine";
  if (promises.includes("regular")) return "promises that a read sees every acknowledged write";
  const [first = "", ...others] = promises;
  return `promises ${visible(first)}${others.length === 0 ? "" : ` and ${count(others.length)} more`}`;
}
