import type { Invariant } from "../../engine/contract/invariant.ts";
import type { SubjectGuarantees, SubjectParameter, SystemHooks } from "../../engine/contract/system.ts";
import type { AnyFaultKind } from "../../engine/world/faults/index.ts";
import { alignedLines } from "./text/columns.ts";
import type { Page } from "./text/page.ts";
import { visible } from "./text/visible.ts";
import { hanging, INDENT, indented, paragraph, wrap } from "./text/wrap.ts";

export interface ListedScenario {
  readonly name: string;
  /** A one-sentence description. */
  readonly summary: string;
}

export interface Listing {
  readonly scenarios: readonly ListedScenario[];
  readonly policies: readonly SubjectGuarantees[];
  readonly faults: readonly AnyFaultKind[];
  readonly invariants: readonly Invariant[];
  readonly hooks: readonly SystemHooks[];
  readonly messages?: readonly string[];
  readonly states?: readonly string[];
}

export interface Overview {
  readonly sets: readonly {
    readonly name: string;
    readonly purpose: string;
    readonly scenarioCount: number;
    readonly cpuSeconds: number;
  }[];
  /** The command-line flags with which `cpuSeconds` was measured. */
  readonly timedFlags: string;
  readonly trials: readonly ListedScenario[];
  readonly own: readonly ListedScenario[];
  readonly policies: readonly string[];
}

const NAME_WIDTH_MAX = 28;

/** Renders a one-screen overview of the scenario sets, scenarios and policies. */
export function renderOverview({ sets, timedFlags, trials, own, policies }: Overview, page: Page): string[] {
  const { style } = page;
  const table = alignedLines(
    [
      ["set", "scenarios", "CPU time", "what it is for"].map((text) => ({ text, set: style.faint })),
      ...sets.map(({ name, scenarioCount, cpuSeconds, purpose }) => [
        { text: name, set: style.command },
        String(scenarioCount),
        `${cpuSeconds} s`,
        purpose,
      ]),
    ],
    ["left", "right", "right"],
  );
  const described = (title: string, scenarios: readonly ListedScenario[]): string[] =>
    scenarios.length === 0
      ? []
      : [
          "",
          ...section(
            title,
            scenarios.map(({ name, summary }) => [name, summary]),
            page,
          ),
        ];
  // The user's scenarios replace the built-in ones, so the command needs "*" to select both.
  const command = `cache-sim run ${own.length > 0 ? '"*" ' : ""}--tag SET ${timedFlags}`;
  return [
    style.strong(`Sets of scenarios (${command})`),
    ...indented(table, INDENT),
    ...paragraph("Times are for naive and abd alone. More policies or a service take longer.", page).map(
      style.faint,
    ),
    ...described("Searches in your Node.js service (cache-sim run NAME --system FILE)", trials),
    ...described("Your scenarios (cache-sim run NAME)", own),
    ...names("Policies (--policy NAME)", policies, page),
    "",
    ...wrap("cache-sim list --full describes every scenario, policy, fault and invariant.", page.width),
  ];
}

/** Renders the full list of scenarios, policies, faults, invariants and hooks, each with its description. */
export function renderListing(
  { scenarios, policies, faults, invariants, hooks, messages = [], states = [] }: Listing,
  page: Page,
): string[] {
  const sections: (readonly [title: string, entries: (readonly [string, string])[]])[] = [
    ["Scenarios", scenarios.map(({ name, summary }) => [name, summary])],
    [
      "Policies",
      policies.map(({ name, summary, promises, promisesUntil = {}, parameters = [] }) => [
        name,
        `${summary} ${promisesText(promises, promisesUntil, invariants)}${parametersText(name, parameters)}`,
      ]),
    ],
    ["Faults", faults.map(({ kind, summary }) => [kind, summary])],
    ["Invariants", invariants.map(({ name, summary }) => [name, summary])],
    ...hooks.flatMap(({ detours, probes, crashpoints }): typeof sections => [
      ["Detours (rare but legal code paths, like BUGGIFY)", Object.entries(detours)],
      ["Crash points (where a machine may die)", Object.entries(crashpoints)],
      ["Probes (coverage marks that a campaign should reach)", Object.entries(probes)],
    ]),
  ];
  return [
    ...sections.flatMap(([title, entries]) => ["", ...section(title, entries, page)]).slice(1),
    ...names("Messages (each can trigger a fault)", messages, page),
    ...names("States (each can trigger a fault, as probes can)", states, page),
  ];
}

function names(title: string, list: readonly string[], page: Page): string[] {
  return list.length === 0 ? [] : ["", page.style.strong(title), ...paragraph(list.join(", "), page)];
}

function promisesText(
  promises: readonly string[],
  promisesUntil: NonNullable<SubjectGuarantees["promisesUntil"]>,
  invariants: readonly Invariant[],
): string {
  const conditional = Object.entries(promisesUntil).map(
    ([probe, until = []]) => `; until ${probe} also ${until.join(", ")}`,
  );
  if (conditional.length > 0) return `(promises ${promises.join(", ")}${conditional.join("")})`;
  if (promises.length === 0) return "(promises nothing)";
  const isAll = invariants.every(({ name }) => promises.includes(name));
  return isAll ? "(promises every invariant)" : `(promises ${promises.join(", ")})`;
}

/** Describes a policy's parameters, with an example of how to set them. */
function parametersText(policy: string, parameters: readonly SubjectParameter[]): string {
  if (parameters.length === 0) return "";
  const example = parameters.map(({ name, min }) => `${name}=${min}`).join(",");
  const meanings = parameters.map(({ name, summary }) => `${name}: ${summary}`).join("; ");
  return `; parameters: ${meanings}; for example "${policy}(${example})"`;
}

function section(title: string, entries: readonly (readonly [string, string])[], page: Page): string[] {
  const { width, style } = page;
  const nameWidth = Math.min(NAME_WIDTH_MAX, Math.max(0, ...entries.map(([name]) => name.length))) + 2;
  const textWidth = width - INDENT.length - nameWidth;
  const lines = entries.flatMap(([name, text]) => {
    const shown = visible(name);
    const wrapped = wrap(visible(text), textWidth);
    if (shown.length + 2 <= nameWidth) return hanging(shown.padEnd(nameWidth), wrapped, style.command);
    return [style.command(shown), ...indented(wrapped.length === 0 ? [""] : wrapped, " ".repeat(nameWidth))];
  });
  return [style.strong(title), ...indented(entries.length === 0 ? ["none"] : lines, INDENT)];
}

export function firstSentence(story: string): string {
  const text = story.replaceAll(/\s+/g, " ").trim();
  return /^.*?[.!?](?=\s|$)/.exec(text)?.[0] ?? text;
}
