/** From a file to a script, and to the text that `init --from` writes for the repository. Nothing is sent anywhere. */
import { WALL_START_MS } from "../../../engine/world/clocks/machine-clock.ts";
import { WorkloadError } from "../generated-workload.ts";
import type { Route } from "../openapi/routes.ts";
import { readRecording } from "./formats/read-recording.ts";
import type { RecordedRequest } from "./formats/recorded-request.ts";
import { NO_SOURCES, type Sources } from "./script/project-sources.ts";
import { stepsFor, uncalledAmong, withNotRecorded } from "./script/inventory.ts";
import { notRecordedIn, parseScript, recordedAtIn, scriptText } from "./script/script-file.ts";
import { Selector } from "./script/select-requests.ts";
import { type Script, toScript } from "./script/to-script.ts";
import { readValues, valuesText } from "./script/values-file.ts";

export interface ScriptOptions {
  /** Stands for the recording in messages. */
  readonly name: string;
  /** The variables of the service. A password or key that one of them has is named after it. */
  readonly env?: Readonly<Record<string, string>>;
  /** The recorded host of the service. Default: the one with the most kinds of writes. */
  readonly host?: string | undefined;
  /** Decides which values stay. It is not called for a file of requests. Default: none. */
  readonly sources?: () => Sources;
  /** The wall time at the start of a run. Default: that of the recording. */
  readonly startMs?: number | undefined;
}

/** A recording or a file of requests that has been read. */
export interface Source {
  readonly selector: Selector;
  /** Of a file of requests. */
  readonly file: { readonly path: string; readonly text: string } | undefined;
  readonly leftOut: readonly string[];
  /** When the recording ended, if it says so. */
  readonly recordedMs: number | undefined;
}

/**
 * @param source the path of a recording or of a file that `init` has written, or requests such as `parseCurl` returns
 * @throws WorkloadError, which shows nothing of the content
 */
export async function readSource(source: string | readonly RecordedRequest[], name: string): Promise<Source> {
  const selector = new Selector();
  const leftOut: string[] = [];
  const text =
    typeof source === "string"
      ? await readRecording(source, name, selector.add, (problem) =>
          leftOut.push(`left out of ${name}, ${problem}`),
        )
      : source.forEach(selector.add);
  if (text === undefined) return { selector, file: undefined, leftOut, recordedMs: selector.endMs };
  return { selector, file: { path: source as string, text }, leftOut, recordedMs: recordedAtIn(text) };
}

/** @throws WorkloadError, which shows nothing of the content */
export async function readScript(
  source: string | readonly RecordedRequest[] | Source,
  { name, env = {}, host, sources = () => NO_SOURCES, startMs = WALL_START_MS }: ScriptOptions,
): Promise<Script> {
  const { selector, file, leftOut, recordedMs } =
    typeof source === "object" && "selector" in source ? source : await readSource(source, name);
  try {
    const script =
      file === undefined
        ? toScript(selector.select(host), env, sources(), { recordedMs: recordedMs ?? startMs, startMs })
        : {
            steps: parseScript(file.text),
            variables: new Map(),
            recorded: readValues(file.path),
            notRecorded: notRecordedIn(file.text),
            notes: [],
          };
    if (script.steps.every(({ isSignIn, onlyIfStored }) => isSignIn || onlyIfStored === true))
      throw new WorkloadError(
        ["it has no request to test besides signing in: record what a user does next", ...script.notes].join(
          "; ",
        ),
      );
    return { ...script, recordedMs, notes: [...leftOut, ...script.notes] };
  } catch (error) {
    throw error instanceof WorkloadError
      ? new WorkloadError([`${name}: ${error.message}`, ...leftOut].join("; "))
      : error;
  }
}

export interface RequestsFile {
  /** YAML for `recorded("./requests.yaml")`, without the passwords, tokens and personal data of the recording. */
  readonly text: string;
  /**
   * The variables that the text names and the service lacks, such as `CACHE_SIM_USER` and `CACHE_SIM_PASSWORD` for an account
   * that existed before, with their recorded values. `recorded()` reads them from `process.env`. Never write or print the values.
   */
  readonly variables: Readonly<Record<string, string>>;
  /** JSON with the recorded values of the placeholders, for where the service refuses made-up ones. Keep it out of git. */
  readonly values: string;
  /** What was left out, and why. */
  readonly notes: readonly string[];
}

/** What else is known of the service. A recording adds to that, and removes nothing. */
export interface Known {
  /** Those with a body, or that need none. */
  readonly callable?: readonly Route[];
  /** All that write, such as `PUT /notes/:id`. */
  readonly writing?: readonly string[];
}

/** @throws WorkloadError, which shows nothing of the content */
export async function requestsFileOf(
  source: string | readonly RecordedRequest[],
  options: ScriptOptions,
  { callable = [], writing = [] }: Known = {},
): Promise<RequestsFile> {
  const {
    steps: own,
    variables,
    recorded,
    notes,
    privateValues,
    recordedMs,
  } = await readScript(source, options);
  privateValues?.requireAbsent(own);
  const steps = [...own, ...stepsFor(callable, own)];
  return {
    text: withNotRecorded(scriptText(steps, recordedMs), uncalledAmong(writing, steps)),
    values: valuesText(recorded),
    variables: Object.fromEntries([...variables].filter(([name]) => options.env?.[name] === undefined)),
    notes,
  };
}
