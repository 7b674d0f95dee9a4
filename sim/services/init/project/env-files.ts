/**
 * Chooses a program's env files. Only a committed example file is treated as public: any other may hold real
 * secrets.
 */
import { readdirSync } from "node:fs";
import { readEnvFile } from "../../../engine/files/env-file.ts";
import { ignoredAmong } from "../../nodejs/files/git-ignore.ts";
import { type App, isFile, type Variables } from "../draft.ts";
import { KEY_PAIR_VARIABLE } from "../placeholders.ts";
import { basename, join, relative } from "../../nodejs/host/paths.ts";

const isExample = (name: string): boolean =>
  /(?:^|[._-])env(?:$|[._-])/.test(name) &&
  /example|sample|template|\bdist\b|defaults/.test(name) &&
  !/\.(?:[cm]?[jt]s|json|md|ya?ml)$/.test(name);
const KEY_LENGTH_MIN = 100;
const OTHERS = [".env", ".env.development", ".env.dev", ".env.local", ".env.docker"];

/** Picks the example env file that mentions the most `hosts`. Ties go to the shortest name. */
function exampleIn(folder: string, root: string, hosts: readonly string[]): string[] {
  const files = readdirSync(folder)
    .toSorted()
    .filter(isExample)
    .map((name) => join(folder, name))
    .filter(isFile);
  const rank = (file: string): number => {
    const words = new Set(
      Object.values(readEnvFile(file, relative(root, file))).flatMap((value) => value.split(/[^\w.-]/)),
    );
    return /test|prod/.test(basename(file)) ? 1 : -hosts.filter((host) => words.has(host)).length;
  };
  return files.toSorted((a, b) => rank(a) - rank(b) || a.length - b.length).slice(0, 1);
}

/**
 * Prefers an example file to `.env`, so that the machine file works in every checkout, unless the example
 * lacks a key pair.
 *
 * @param named the files from Compose's `env_file`
 * @param hosts the names of the Compose services
 */
export function envFilesOf(
  root: string,
  folder: string,
  named: readonly string[],
  hosts: readonly string[],
): Pick<App, "envFiles" | "fromFiles" | "secrets"> {
  const othersIn = (each: string): string[] => OTHERS.map((name) => join(each, name)).filter(isFile);
  const usual = [...new Set([root, folder])].flatMap((each) =>
    [...exampleIn(each, root, hosts), ...othersIn(each)].slice(0, 1),
  );
  const isReplaced = (file: string): boolean => [root, folder].some((each) => file === join(each, ".env"));
  const envFiles = [...new Set([...usual, ...named.filter((file) => isFile(file) && !isReplaced(file))])];
  const dotenv = join(folder, ".env");
  const lacksKeys = usual.some((file) =>
    Object.entries(readEnvFile(file, relative(root, file))).some(
      ([name, value]) => KEY_PAIR_VARIABLE.test(name) && value.length < KEY_LENGTH_MIN,
    ),
  );
  if (lacksKeys && isFile(dotenv) && !envFiles.includes(dotenv)) envFiles.push(dotenv);
  const examples = envFiles.filter((file) => isExample(basename(file)));
  const ignored = ignoredAmong(examples);
  const fromFiles: Variables = {};
  const secrets: Variables = {};
  for (const file of [...othersIn(folder).toReversed(), ...envFiles]) {
    for (const [name, value] of Object.entries(readEnvFile(file, relative(root, file)))) {
      if (envFiles.includes(file) || isReplaced(file)) fromFiles[name] = value;
      if (examples.includes(file) && !ignored.has(file)) delete secrets[name];
      else secrets[name] = value;
    }
  }
  return { envFiles, fromFiles, secrets };
}
