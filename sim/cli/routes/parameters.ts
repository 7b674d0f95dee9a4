import { parseStrategy } from "../parse/parse-strategy.ts";
import { parseSeed } from "../parse/parse-seeds.ts";
import { wholeNumber } from "../parse/whole-number.ts";

/** Arguments that several commands take. */
export const file = { parse: String, placeholder: "FILE" };

export const policy = { kind: "parsed", parse: String, placeholder: "NAME" } as const;

/** The user's system, in place of the cache. */
export const systemFile = {
  kind: "parsed",
  parse: String,
  brief: "System to test, not the cache",
  placeholder: "FILE",
  optional: true,
} as const;

/** Which version of that system. */
export const variant = {
  kind: "parsed",
  parse: String,
  brief: "Variant of that system",
  placeholder: "NAME",
  optional: true,
} as const;

/** The user's invariant. */
export const invariantFile = {
  kind: "parsed",
  parse: String,
  brief: "Additional invariant file",
  placeholder: "FILE",
  optional: true,
} as const;

export const strategy = {
  kind: "parsed",
  parse: parseStrategy,
  brief: "random, pct, pct:DEPTH, portfolio or guided",
  placeholder: "STRATEGY",
  optional: true,
} as const;

export const under = {
  kind: "parsed",
  parse: String,
  brief: "Condition of a study",
  placeholder: "CONDITION",
  optional: true,
} as const;

/** Another build of the system, which some machines of a scenario run. */
export const release = {
  kind: "parsed",
  parse: parseRelease,
  brief: "Build for some machines; repeatable",
  placeholder: "NAME=PATH",
  variadic: true,
  optional: true,
} as const;

export const seed = { kind: "parsed", parse: parseSeed, placeholder: "N" } as const;

export const real = {
  kind: "boolean",
  brief: "Run as real processes",
  default: false,
  withNegated: false,
} as const;

export const programs = {
  kind: "parsed",
  parse: String,
  brief: "Other programs to run, with --real",
  placeholder: "FILE",
  optional: true,
} as const;

export const times = {
  kind: "parsed",
  parse: wholeNumber(1, 100_000),
  brief: "Repetitions, with --real (1)",
  placeholder: "N",
  optional: true,
} as const;

/** Selects one run of a scenario or a study. A plan needs none of these. */
export const whichRun = {
  system: systemFile,
  variant,
  policy: { ...policy, brief: "Policy, with a scenario", optional: true },
  seed: { ...seed, brief: "Seed, with a scenario", optional: true },
  strategy,
  under,
  release,
} as const;

/** Selects one failure of a run. */
export const whichFailure = {
  kind: "parsed",
  parse: String,
  brief: "Violated invariant; NAME or FILE",
  placeholder: "NAME",
  optional: true,
} as const;

/** "old=../old-release": a name, and where that release is. */
function parseRelease(input: string): readonly [name: string, path: string] {
  const [, name, path] = /^([A-Za-z0-9][A-Za-z0-9._-]{0,63})=(.+)$/s.exec(input.trim()) ?? [];
  if (name === undefined || path === undefined) {
    throw new Error("expected NAME=PATH, such as old=../old-release");
  }
  return [name, path];
}
