/**
 * Converts a recording to a replay script (requests with placeholders), and to the request file that
 * `init --from` writes.
 */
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
  /** The recording's name in error messages. */
  readonly name: string;
  /**
   * The service's environment variables. A recorded password or key that equals one of them is replaced by
   * the variable's name.
   */
  readonly env?: Readonly<Record<string, string>>;
  /** The service's host in the recording. Defaults to the host with the most kinds of write requests. */
  readonly host?: string | undefined;
  /**
   * Loads the project's source text, which decides which recorded values are safe to keep. Not called for a
   * request file.
   */
  readonly sources?: () => Sources;
  /** The wall-clock time at the start of a run. Defaults to the time of the recording. */
  readonly startMs?: number | undefined;
}

/** A loaded recording or request file. */
export interface Source {
  readonly selector: Selector;
  /** Set only for a request file. */
  readonly file: { readonly path: string; readonly text: string } | undefined;
  readonly leftOut: readonly string[];
  /** When the recording ended, if known. */
  readonly recordedMs: number | undefined;
}

/**
 * @param source the path of a recording or of a request file written by `init`, or parsed requests such as
 * `parseCurl` returns
 * @throws WorkloadError, whose message never quotes the content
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

/** @throws WorkloadError, whose message never quotes the content */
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
    const problem = "it has no request to test besides signing in: record what a user does next";
    if (script.steps.every(({ isSignIn, onlyIfStored }) => isSignIn || onlyIfStored === true))
      throw new WorkloadError([problem, ...script.notes].join("; "));
    return { ...script, recordedMs, notes: [...leftOut, ...script.notes] };
  } catch (error) {
    throw error instanceof WorkloadError
      ? new WorkloadError([`${name}: ${error.message}`, ...leftOut].join("; "))
      : error;
  }
}

export interface RequestsFile {
  /**
   * YAML for `recorded("./requests.yaml")`, without the passwords, tokens and personal data of the recording.
   */
  readonly text: string;
  /**
   * The recorded values of variables that `text` uses but the service does not set, such as `CACHE_SIM_USER`
   * and `CACHE_SIM_PASSWORD` for an existing account. `recorded()` reads them from `process.env`. Never write
   * or print the values.
   */
  readonly variables: Readonly<Record<string, string>>;
  /**
   * JSON with the placeholders' recorded values, used when the service rejects generated ones. Keep it out of
   * git.
   */
  readonly values: string;
  /** Messages that say which requests were left out, and why. */
  readonly notes: readonly string[];
}

/** The service's routes that are known from other sources than the recording, which can only add to them. */
export interface Known {
  /** The routes that can be called, because they have a known body or need none. */
  readonly callable?: readonly Route[];
  /** All write routes, such as `PUT /notes/:id`. */
  readonly writing?: readonly string[];
}

/** @throws WorkloadError, whose message never quotes the content */
export async function requestsFileOf(
  source: string | readonly RecordedRequest[],
  options: ScriptOptions,
  { callable = [], writing = [] }: Known = {},
): Promise<RequestsFile> {
  const script = await readScript(source, options);
  const { variables, recorded, notes, recordedMs } = script;
  script.privateValues?.requireAbsent(script.steps);
  const steps = [...script.steps, ...stepsFor(callable, script.steps)];
  return {
    text: withNotRecorded(scriptText(steps, recordedMs), uncalledAmong(writing, steps)),
    values: valuesText(recorded),
    variables: Object.fromEntries([...variables].filter(([name]) => options.env?.[name] === undefined)),
    notes,
  };
}
