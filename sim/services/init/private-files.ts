/** Stores secrets and recorded values next to the machine file, in a folder that git ignores. */
import { parseEnvFile } from "../../engine/files/env-file.ts";
import { writeSourceWhole } from "../../engine/files/write-file.ts";
import { join } from "../nodejs/host/paths.ts";
import { valuesFileOf } from "../workloads/recorded/script/values-file.ts";
import { secretsFileOf } from "./code-text.ts";
import { InitError, textAt, type Variables } from "./draft.ts";

function writePrivate(path: string, text: string): void {
  writeSourceWhole(join(path, "../.gitignore"), "*\n");
  writeSourceWhole(path, text, 0o600);
}

/** Saves the private values of the request file at `path` in a git-ignored file. */
export const keepRecordedValues = (path: string, values: string): void =>
  writePrivate(valuesFileOf(path), values);

/** Reads the secrets stored for the machine file `file`, which is relative to `root`. */
export function keptSecrets(root: string, file: string): Variables {
  return parseEnvFile(Buffer.from(textAt(join(root, secretsFileOf(file))) ?? ""));
}

/** Adds `secrets` to those already stored for the machine file `file`, which is relative to `root`. */
export function keepSecrets(root: string, file: string, secrets: Variables): void {
  if (Object.keys(secrets).length === 0) return;
  writePrivate(join(root, secretsFileOf(file)), envFileText({ ...keptSecrets(root, file), ...secrets }));
}

export function envFileText(variables: Readonly<Variables>): string {
  const lines = Object.entries(variables).map(([name, value]) => {
    const line = ["'", "`", '"', ""]
      .map((quote) => `${name}=${quote}${value}${quote}\n`)
      .find((each) => parseEnvFile(Buffer.from(each))[name] === value);
    if (line === undefined)
      throw new InitError(
        `${name} has all three kinds of quotes, which an env file cannot hold: use another value`,
      );
    return line;
  });
  return lines.join("");
}
