/**
 * Writes a recording's files for git: the machine file, the request file and the provider file. Manual edits
 * are preserved.
 */
import { writeSourceWhole } from "../../engine/files/write-file.ts";
import { SECRETS, secretsFileOf, stemOf } from "../init/code-text.ts";
import { isFile, textAt, type Variables } from "../init/draft.ts";
import { type Change, merge } from "../init/existing/merge.ts";
import { rewrite } from "../init/existing/rewrite.ts";
import { envFileText, keepRecordedValues, keepSecrets, keptSecrets } from "../init/private-files.ts";
import { readManifest } from "../init/project/manifest.ts";
import { hostPath, join, resolve } from "../nodejs/host/paths.ts";
import { type LearnedLink, noteOf, WorkloadError } from "../workloads/generated-workload.ts";
import { requestsFileOf } from "../workloads/recorded/read-script.ts";
import { uncalledAmong, withNotRecorded } from "../workloads/recorded/script/inventory.ts";
import { OWN_ID } from "../workloads/recorded/script/offers.ts";
import { readSources } from "../workloads/recorded/script/project-sources.ts";
import { parseScript } from "../workloads/recorded/script/script-file.ts";
import { readValues, valuesText } from "../workloads/recorded/script/values-file.ts";
import { type Added, type YamlVersions, withMoreCalls, withMoreRequests } from "./additions.ts";
import { isRecorded, recordedIn } from "./existing-file.ts";
import { machineTextOf } from "./machine-text.ts";
import { providerFileOf } from "./providers/provider-file.ts";
import { folderOf, type ServiceRecording } from "./recording.ts";
import { withLinks } from "./write-links.ts";

export interface Written {
  /** The files to commit, relative to the project root. */
  readonly files: readonly string[];
  readonly machines: readonly string[];
  /** The changes made to the machine file, if it already existed. */
  readonly changes: readonly Change[];
  readonly notes: readonly string[];
}

/** Returns the request file name that the machine file already uses, or else picks a new one. */
function requestsNameOf(root: string, file: string): string {
  const { source } = isRecorded(root, file) ? recordedIn(root, file) : {};
  if (source !== undefined) return source;
  for (let count = 1; ; count++) {
    const name = `${stemOf(file)}.requests${count === 1 ? "" : `-${count}`}.yaml`;
    if (!isFile(join(root, name)) || isFile(lastOf(root, file, name))) return name;
  }
}

/** Finds the secrets in a machine file that hold the recorded command's arguments and outputs. */
const secretNamesIn = (text: string): string[] => [
  ...new Set(text.match(new RegExp(`(?<=\\b${SECRETS}\\.)\\w+_(?:ARGUMENT|OUTPUT)_\\d+\\b`, "g"))),
];

/**
 * Returns the path that holds the text last generated for a file, which lets `record` detect manual edits.
 */
const lastOf = (root: string, file: string, name: string): string =>
  join(root, `${folderOf(file)}-last`, name.replaceAll("/", "-"));

/**
 * Overwrites a file that has not been edited since `record` wrote it. Otherwise merges the new entries into
 * it.
 */
function update(
  root: string,
  file: string,
  name: string,
  next: { readonly text: string; readonly values: string },
  add: (versions: YamlVersions) => Added,
): void {
  const path = join(root, name);
  const [own, last] = [textAt(path), textAt(lastOf(root, file, name))];
  let { text, values } = next;
  try {
    if (own !== undefined && own !== last) {
      const more = add({ own, last, next: next.text });
      const recorded = new Map(Object.entries(JSON.parse(next.values) as Record<string, []>));
      const added = [...more.added].flatMap(([from, to]) =>
        recorded.has(from) ? [[to, recorded.get(from) ?? []] as const] : [],
      );
      [text, values] = [more.text, valuesText(new Map([...readValues(path), ...added]))];
    }
  } catch (error) {
    throw error instanceof WorkloadError
      ? new WorkloadError(`${name}: ${error.message}. Repair it, and run npx cache-sim record`)
      : error;
  }
  keepRecordedValues(path, values);
  rewrite(path, text);
  writeSourceWhole(hostPath(lastOf(root, file, name)), next.text, 0o600);
}

/**
 * Writes or updates the machine, request and provider files.
 * @param sent the variables that `--send` used. If given, the request file is left unchanged
 * @throws InitError, WorkloadError, UnreadableError
 */
export async function writeFiles(
  root: string,
  file: string,
  recording: ServiceRecording,
  sent?: Readonly<Variables>,
): Promise<Written> {
  const loaded = recording.code.map((path) => resolve(root, path));
  const sources = readSources({ folders: [root], loaded });
  const [requestsFile, providersFile] = [requestsNameOf(root, file), `${stemOf(file)}.providers.yaml`];
  const env = recording.programs[0].variables;
  const requests =
    sent || recording.tests
      ? undefined
      : await requestsFileOf(recording.requests, { name: "the recording", env, sources: () => sources });
  const providers =
    sent || recording.calls.length === 0 ? undefined : providerFileOf(recording.calls, { sources, env });
  if (requests !== undefined) update(root, file, requestsFile, requests, withMoreRequests);
  if (providers !== undefined) update(root, file, providersFile, providers, withMoreCalls);
  const variables =
    sent ?? Object.fromEntries(Object.entries(requests?.variables ?? {}).filter(([, value]) => value !== ""));
  const folders = [root, ...recording.programs.map(({ cwd }) => resolve(root, cwd))];
  const scripts = new Set(
    folders.flatMap((folder) =>
      [...readManifest(folder).scripts.values()].flatMap((each) => each.split(/\s+/)),
    ),
  );
  const made = machineTextOf(recording, {
    root,
    file,
    requestsFile,
    providersFile,
    origins: providers?.origins ?? [],
    variables: Object.keys(variables),
    isPublic: (text) =>
      /^-{0,2}\d{0,5}$/.test(text) ||
      scripts.has(text) ||
      sources.has(text) ||
      (!text.includes("=") && sources.packagesHaveName?.(text) === true),
  });
  const path = join(root, file);
  const own = textAt(path);
  const { text, changes } =
    own === undefined
      ? { text: made.text, changes: [] }
      : merge(file, {
          own,
          base: made.fixedText,
          next: made.text,
          replaced: isRecorded(root, file) ? [] : ["machines", "operations"],
        });
  for (const [name, its] of made.envFiles)
    writeSourceWhole(hostPath(join(root, name)), envFileText(its), 0o600);
  const secrets = { ...keptSecrets(root, file), ...made.secrets, ...variables };
  // The file may refer to secrets that we lack, such as a command argument recorded on another computer.
  const unknown = secretNamesIn(text).filter((name) => secrets[name] === undefined);
  keepSecrets(root, file, { ...secrets, ...Object.fromEntries(unknown.map((name) => [name, ""])) });
  if (text !== own) rewrite(path, text);
  return {
    files: [
      file,
      ...(recording.tests ? [] : [requestsFile]),
      ...(providers === undefined ? [] : [providersFile]),
    ],
    machines: made.summary,
    changes,
    notes: [
      ...recording.notes,
      ...made.notes,
      ...noteOf(
        `the service ran with these flags, which NODE_OPTIONS in ${file} lacks`,
        recording.programs
          .flatMap(({ nodeOptions }) => nodeOptions.match(/(?<!\S)--\S+/g) ?? [])
          .filter((flag) => !text.includes(flag)),
      ),
      ...(providers?.notes ?? []),
      ...(requests?.notes ?? []),
      ...noteOf(
        `this recording has no value for these variables, so they are empty in ${secretsFileOf(file)}`,
        unknown,
      ),
    ],
  };
}

/**
 * Writes the links that the simulator learned (references to values in earlier responses) into the request
 * file.
 */
export function noteLinks(
  root: string,
  file: string,
  { code }: ServiceRecording,
  learned: readonly LearnedLink[],
): void {
  const name = requestsNameOf(root, file);
  const [path, lastPath] = [join(root, name), lastOf(root, file, name)];
  const own = textAt(path);
  if (learned.length === 0 || own === undefined) return;
  // Keep only references through keys that are known from source code: a key may be personal data, and this
  // file is committed.
  const sources = readSources({ folders: [root], loaded: code.map((each) => resolve(root, each)) });
  const isPublic = (key: string): boolean =>
    /^[\w-]+$/.test(key) && (OWN_ID.test(key) || sources.packagesHaveName?.(key) === true);
  const links = learned.filter((link) => link.path.slice(1).every(isPublic));
  if (links.length === 0) return;
  const { text, values } = withLinks({ text: own, values: readValues(path) }, links);
  keepRecordedValues(path, valuesText(values));
  rewrite(path, text);
  if (textAt(lastPath) === own) rewrite(lastPath, text);
}

/**
 * Notes in the request file which routes have no request, and returns them. @param writing all of the
 * service's write routes
 */
export function noteRoutes(root: string, file: string, writing: readonly string[]): string[] {
  const name = requestsNameOf(root, file);
  const uncalled = uncalledAmong(writing, parseScript(textAt(join(root, name)) ?? ""));
  for (const path of [join(root, name), lastOf(root, file, name)]) {
    const text = textAt(path);
    if (text !== undefined) rewrite(path, withNotRecorded(text, uncalled));
  }
  return uncalled;
}
