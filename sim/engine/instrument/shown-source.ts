/** Turns what a `SourceTracer` recorded into text, without secrets. */
import type { Decision, HandlerRun, SourceTrace, TracedFile } from "../contract/source-trace.ts";
import { hideInSource } from "../files/source-secrets.ts";
import { secrecyOf } from "../text/secret-names.ts";
import { environmentSecrets, HIDDEN, knownSecrets, type Secrets } from "../text/secrets.ts";
import { shortened } from "../text/shortened.ts";
import type { RecordedFile } from "./recorded-code.ts";

/** A string or a number, which may be a secret, or else the description of a value. */
type RawValue = string | number | { readonly text: string };
export type RawDecision = readonly [file: number, condition: number, result: boolean, values: RawValue[]];
type RawRun = Omit<HandlerRun, "decisions"> & { readonly decisions: readonly RawDecision[] };

const VALUE_LENGTH_MAX = 40;
const TEXT_LENGTH_MAX = 240;

/** Describes a value without reading its properties, which could run the policy's code. */
export function valueOf(value: unknown): RawValue {
  if (typeof value === "string" || typeof value === "number") return value;
  if (typeof value === "function") return { text: "a function" };
  return { text: typeof value === "object" && value !== null ? "an object" : String(value) };
}

export function shownSource(
  files: readonly RecordedFile[],
  runs: readonly RawRun[],
): Pick<SourceTrace, "files" | "handlers"> {
  const secrets = environmentSecrets();
  secrets.base = knownSecrets;
  const hide = <T>(data: T): T => secrets.hideIn(data);
  // Both operands go by the more secret of their names: in `given === password`, either may be the password.
  const names = files.map(({ outline }) =>
    outline.conditions.map(({ parts: [left, , right] = ["", "", ""] }) => {
      const [first = "", second = ""] = [left, right].map((code) => /(\w+)\W*$/.exec(code)?.[1]);
      return secrecyOf(first) >= secrecyOf(second) ? first : second;
    }),
  );
  const named = ([file, id, , values]: RawDecision): Record<string, RawValue[]> => ({
    [names[file]?.[id] ?? ""]: values,
  });
  // A value may occur before the place that identifies it as a secret, so learn all of them first.
  for (const { file, written } of files) if (written !== undefined) hideInSource(file, written, hide);
  for (const { decisions } of runs) secrets.note(decisions.filter(hasValues).map(named));

  function decisionOf(decision: RawDecision): Decision {
    const [file, id, result] = decision;
    if (!hasValues(decision)) return [file, id, result];
    const [[left = "", right = ""] = []] = Object.values(hide(named(decision)));
    return [file, id, result, valueText(left), valueText(right)];
  }
  const used = new Set(runs.flatMap(({ lines }) => lines.map(([file]) => file)));
  return {
    files: files.map((file, at) =>
      used.has(at) ? shownFile(file, secrets) : { file: file.file, lines: [], functions: [], conditions: [] },
    ),
    handlers: runs.map((run) => ({
      ...run,
      decisions: run.decisions.map(decisionOf),
      effects: run.effects.map((effect) => ({ ...effect, text: shownText(effect.text, secrets) })),
    })),
  };
}

const hasValues = ([, , , values]: RawDecision): boolean => values.length > 0;
const shownText = (text: string, secrets: Secrets): string =>
  shortened(secrets.areShown ? text : secrets.hideKnown(text), TEXT_LENGTH_MAX);

function valueText(value: RawValue): string {
  if (typeof value === "object") return value.text;
  if (typeof value === "number" || value === HIDDEN) return String(value);
  return JSON.stringify(shortened(value, VALUE_LENGTH_MAX));
}

function shownFile(
  { file, outline, functions, prominence, changedLines }: RecordedFile,
  secrets: Secrets,
): TracedFile {
  return {
    ...(prominence !== undefined && { prominence }),
    ...(changedLines !== undefined && { changedLines }),
    file,
    functions,
    lines: outline.text.split(/\r?\n/).map((line) => shownText(line, secrets)),
    conditions: outline.conditions.map(({ line, text, parts }) =>
      parts === undefined ? [line, shownText(text, secrets)] : [line, shownText(text, secrets), parts[1]],
    ),
  };
}
