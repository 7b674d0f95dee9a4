/** Recognizes the files of cache-sim, so that an error about a misplaced file can name the right command. */
import { closeSync, openSync, readSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { constants, gunzipSync } from "node:zlib";
import { decodeText, isGzip } from "@phyxius/text";
import { ownCommand } from "../campaign/report/text/command-line.ts";
import { visible } from "../campaign/report/text/visible.ts";
import { isSubjectFile, systemFileOf } from "../engine/contract/subject-file.ts";
import { subjectBaseName } from "../engine/contract/subject-text.ts";
import { shippedFile } from "../engine/files/shipped-files.ts";
import { tryOr } from "../engine/kernel/try-or.ts";
import { findingsOf, valueAt } from "../engine/plan/load/load-issues.ts";
import { scenarioFile } from "../engine/plan/load/load-scenario.ts";
import { readText } from "../engine/plan/load/load-text.ts";
import { scenarioSchema } from "../engine/plan/scenario/scenario.ts";
import { studySchema } from "../experiments/study/study.ts";
import type { InputKind, InputKinds } from "./usage-error.ts";
import { scenarioCalled } from "./scenario-files.ts";

interface KindText {
  readonly what: string;
  readonly advice: string;
  /** The words of the command that takes such a file, up to the file. */
  readonly command?: string;
}

const KINDS: Readonly<Record<InputKind, KindText>> = {
  scenario: { what: "a scenario", advice: "To run it:", command: "run" },
  study: { what: "a study", advice: "To compare its policies:", command: "explore" },
  plan: { what: "a plan", advice: "To replay it:", command: "replay" },
  trace: { what: "a trace", advice: "To replay it:", command: "replay" },
  history: { what: "a history", advice: "To check it:", command: "check" },
  report: {
    what: "the report of a campaign",
    advice: "To print its failures, each with its replay command:",
    command: "merge",
  },
  policy: { what: "a policy file", advice: "To test it:", command: "run --policy" },
  system: {
    what: "a system or machine file",
    advice: "Give each its own --system:",
    command: "run --system",
  },
  invariant: { what: "an invariant file", advice: "To check it:", command: "run --invariant" },
  module: { what: "source code", advice: "Give a policy file to run --policy, or a system to run --system." },
  calibration: { what: "a calibration", advice: "Name it in a scenario or study, as cpu.calibration." },
  page: { what: "an HTML report", advice: "Open it in a browser." },
  result: {
    what: "a result for other programs",
    advice: "No command reads it. For merge and --baseline, write a report with run --output json=FILE.",
  },
};

/** The kinds of file that a flag takes, in every command that has the flag. */
const FLAGS: Readonly<Record<string, InputKinds>> = {
  policy: ["policy", "system", "module"],
  system: ["system", "module"],
  invariant: ["invariant", "module"],
  baseline: ["report"],
  hunt: ["report"],
  scenario: ["scenario"],
};

/** The `format` or `kind` of the files that cache-sim both writes and reads. */
const MARKERS: Readonly<Record<string, InputKind>> = {
  "cache-sim/plan": "plan",
  "cache-sim/trace": "trace",
  "cache-sim/history": "history",
  "cache-sim/calibration": "calibration",
  "cache-sim campaign": "report",
};
const MARKER = /(?:^|[{,])[ \t]*"?(?:format|kind)"?: *"?(cache-sim[-/ ][a-z-]+)/m;
/** The first line of a history without a header, in JSON or EDN. */
const OPERATION = /^\[?\{.*(?:"process" *:|:process )/;
const NAMED_EXPORT = /\bexport\s+const\s+(study|policy|system|invariant)\b/g;
const OTHER_EXPORT = /\bexport\s*(?:default\b|[{*]|let\b|var\b)|\bexports\b/;

/** The kinds that a file may be, the most specific first. Empty for a file that is not ours. */
export function kindsOf(file: string): InputKind[] {
  const text = tryOr(() => beginningOf(file), null);
  if (text === null) return [];
  // Source code is not imported, because it may be a program that would start running.
  if (/\.[cm]?[jt]s$/.test(file)) {
    const named = Array.from(text.matchAll(NAMED_EXPORT), ([, name]) => name as InputKind);
    return named.length === 0 || OTHER_EXPORT.test(text) ? [...named, "module"] : named;
  }
  if (/^<!doctype html/i.test(text)) return text.includes("cache-sim") ? ["page"] : [];
  const [, marker] = MARKER.exec(text) ?? [];
  if (marker !== undefined) return [MARKERS[marker] ?? "result"];
  return OPERATION.test(text) ? ["history"] : writtenKinds(text, file);
}

/** Scenarios and studies have no marker, so a file is the one whose fields it has. */
function writtenKinds(text: string, file: string): InputKind[] {
  const read = readText(text, file, scenarioFile);
  if ("problems" in read) return [];
  const { value } = read.source;
  if (valueAt(value, ["story"]) === undefined) return [];
  // Count only the unknown fields at the top. One mistake further down may be repeated any number of times.
  const [asScenario = 0, asStudy = 0] = [scenarioSchema, studySchema].map(
    (schema) =>
      findingsOf(schema, value, schema.safeParse(value).error?.issues ?? []).filter(
        ({ path, at }) => path.length === 1 && at === "key",
      ).length,
  );
  if (asScenario === asStudy) return ["scenario", "study"];
  return asScenario < asStudy ? ["scenario"] : ["study"];
}

function beginningOf(file: string): string | null {
  // A pipe can be read only once.
  if (!statSync(file).isFile()) return null;
  const buffer = Buffer.alloc(scenarioFile.bytesMax);
  const descriptor = openSync(file, "r");
  const bytes = buffer.subarray(0, readSync(descriptor, buffer));
  closeSync(descriptor);
  const plain = isGzip(bytes)
    ? gunzipSync(bytes.subarray(0, PACKED_BYTES_MAX), { finishFlush: constants.Z_SYNC_FLUSH })
    : bytes;
  // The limit may cut a character in two.
  return tryOr(() => decodeText(plain), plain.toString());
}

const PACKED_BYTES_MAX = 4096;

interface GivenArguments {
  readonly flags: Readonly<Record<string, unknown>>;
  readonly words: readonly unknown[];
  /** The kinds of file that the words may name. Undefined if the command does not take our files as words. */
  readonly takes: InputKinds | undefined;
}

/**
 * Rewrites the error of a command that was given a file of the wrong kind. Other errors stay as they are.
 *
 * @param lines the error
 */
export function withRightCommand(lines: readonly string[], given: GivenArguments, cwd: string): string[] {
  const { flags, words, takes } = given;
  const placeOf = (line: string): string | undefined => /^(.+?\.ya?ml):\d/i.exec(line)?.[1];
  // The scenarios of a folder are named only by the error.
  const inFolders = takes?.includes("scenario") ? lines.flatMap((line) => placeOf(line) ?? []) : [];
  const uses = [
    ...(takes === undefined ? [] : [...words, ...inFolders].map((word) => ({ word, wanted: takes }))),
    ...Object.entries(FLAGS).flatMap(([flag, wanted]) =>
      [flags[flag]].flat().map((word) => ({ word, wanted })),
    ),
  ];
  const wrong = new Map<string, string>();
  for (const { word, wanted } of uses) {
    if (typeof word !== "string") continue;
    const name = isSubjectFile(subjectBaseName(word)) ? systemFileOf(subjectBaseName(word)) : word;
    const file = shippedFile(name, cwd) ?? (wanted === takes ? scenarioCalled(name, cwd) : undefined) ?? name;
    const kinds = kindsOf(resolve(cwd, file));
    if (kinds[0] === undefined || kinds.some((kind) => wanted.includes(kind))) continue;
    wrong.set(name, otherKindText(name, kinds[0], wanted[0]));
  }
  if (wrong.size === 0) return [...lines];
  const others = lines.filter((line) => {
    const place = placeOf(line);
    // A single unknown key stays, since the file may be of the right kind and have one wrong field.
    return place !== undefined && (!wrong.has(place) || (lines.length === 1 && line.includes("unknown key")));
  });
  return [...others, ...wrong.values()];
}

/** Says that a file is of another kind than the command takes, and what to do with it. */
export function otherKindText(file: string, kind: InputKind, wanted: InputKind): string {
  const { what, advice, command } = KINDS[kind];
  const next = command === undefined ? [] : ownCommand(...command.split(" "), file);
  return visible([`${file} is ${what}, not ${KINDS[wanted].what}.`, advice, next].flat().join(" "));
}
