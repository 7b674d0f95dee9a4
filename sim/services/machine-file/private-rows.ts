/** Keeps the rows of a system's copied databases out of all output. This file decides which text is public anyway. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { packageFile } from "../../engine/files/package-files.ts";
import { withoutPool } from "../../engine/files/without-pool.ts";
import { givenSecrets } from "../../engine/text/secrets.ts";
import type { Copy } from "../backends/copies.ts";
import { createPseudonymizer } from "../backends/privacy/pseudonyms.ts";
import { type Vocabulary, vocabularyOf } from "../backends/privacy/words.ts";
import { dirname, hostPath, resolve } from "../nodejs/host/paths.ts";
import { fieldsOf } from "../workloads/openapi/json.ts";
import { filesIn, readSources } from "../workloads/recorded/script/project-sources.ts";
import type { ServiceMachine } from "./service-machines.ts";
import type { ServiceSystem } from "./service-system.ts";

/** It may start git, so not during a run. The rows are indexed when the first text needs them. */
export function notePrivateRows(
  file: string,
  { operations }: ServiceSystem,
  machines: readonly ServiceMachine[],
  copies: readonly Copy[],
): void {
  const path = resolve(file);
  const root = dirname(path);
  const folders = [...new Set([root, ...machines.flatMap(({ folder }) => folder ?? [])])];
  const sources = readSources({ folders });
  // A request file is written to be committed. A raw recording, such as a HAR file, has responses with rows.
  const { source } = fieldsOf(operations["$recorded"]);
  const files =
    typeof source === "string" && /\.ya?ml$/.test(source) ? [path, resolve(root, source)] : [path];
  const definitions = [
    ...files
      .map((each) => hostPath(each))
      .filter((each) => existsSync(each))
      .map((each) => readFileSync(each, "utf8")),
    ...folders.flatMap(filesIn),
    ...machines.map(({ name }) => name),
    ...copies.map(({ database }) => database),
  ];
  const publicTexts: Vocabulary[] = [
    vocabularyOf(definitions.join("\n")),
    { has: (text) => sources.has(text), hasInAnyCase: (word) => sources.hasName(word) },
    { has: (text) => ownVocabulary().has(text), hasInAnyCase: (word) => ownVocabulary().hasInAnyCase(word) },
  ];
  let pseudonymize: ((text: string) => string) | undefined;
  givenSecrets.pseudonymizers.set(path, (text) =>
    withoutPool(() => (pseudonymize ??= createPseudonymizer(copies, publicTexts))(text)),
  );
}

const COMMENT = /^[ \t]*(?:\/\/|\/?\*|# ).*/gm;
let own: Vocabulary | undefined;

/** A row may say "error" or "lost update". Replacing cache-sim's own words would damage its messages and formats. */
function ownVocabulary(): Vocabulary {
  own ??= vocabularyOf(
    ["dist/bundle/", "dist/bundle/chunks/", "scenarios/"]
      .filter((folder) => existsSync(packageFile(folder)))
      .flatMap((folder) => readdirSync(packageFile(folder)).map((name) => folder + name))
      .filter((name) => /\.(?:js|yaml)$/.test(name))
      .map((name) => readFileSync(packageFile(name), "utf8").replaceAll(COMMENT, "").replaceAll("\\n", " "))
      .join("\n"),
  );
  return own;
}
