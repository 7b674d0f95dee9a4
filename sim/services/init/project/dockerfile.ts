/**
 * Reads a Dockerfile to find the image's command, its environment variables, and where its files come from.
 */
import { existsSync, readdirSync } from "node:fs";
import posix from "node:path/posix";
import { tryJson } from "../../../engine/text/try-json.ts";
import { isFile, textAt, type Variables } from "../draft.ts";
import { commandsIn, expandedWords, matches, UNKNOWN } from "./shell.ts";
import { basename, dirname, join } from "../../nodejs/host/paths.ts";

export interface Mount {
  readonly source: string;
  readonly target: string;
}

export interface Image {
  /** The base image from the `FROM` line. */
  base: string;
  entrypoint: readonly string[];
  command: readonly string[];
  env: Variables;
  workdir: string;
  /** The copied paths, in `COPY` order. A source may not exist locally if the image build generates it. */
  copies: Mount[];
  /** The folders that `VOLUME` and `RUN mkdir` create. */
  folders: string[];
}

export interface Build {
  readonly context: string;
  readonly dockerfile: string;
  /** The name of the build stage, or "" for the last stage. */
  readonly target: string;
  readonly args: Readonly<Variables>;
}

/**
 * Maps a container path to where it is on this computer, or would be after a build. Later mounts hide earlier
 * ones.
 */
export function hostPathOf(mounts: readonly Mount[], path: string): string | undefined {
  const paths = mounts
    .toReversed()
    .filter(({ target }) => target === "/" || `${path}/`.startsWith(`${target}/`))
    .map(({ source, target }) => join(source, posix.relative(target, path)));
  return paths.find(existsSync) ?? paths[0];
}

/** Reads the settings of a Dockerfile's target stage. A missing Dockerfile gives an empty image. */
export function readDockerfile({ context, dockerfile, target, args }: Build): Image {
  const stages = new Map<string, Image>();
  const from = (base: string): Image =>
    structuredClone(stages.get(base.toLowerCase())) ?? {
      base,
      entrypoint: [],
      command: [],
      env: {},
      workdir: "/",
      copies: [],
      folders: [],
    };
  let image = from("");
  let [count, hasOwnCommand] = [0, false];
  const declared: Variables = {};
  const inImage = (path: string): string => posix.resolve(image.workdir, path);

  function copy(words: readonly string[]): void {
    const stage = words.flatMap((word) => /^--from=(.*)/.exec(word)?.[1] ?? [])[0];
    const paths = words.filter((word) => !word.startsWith("--"));
    const to = paths.pop() ?? "";
    for (const path of paths) {
      const source =
        stage === undefined
          ? join(context, path)
          : hostPathOf(stages.get(stage.toLowerCase())?.copies ?? [], posix.resolve("/", path));
      for (const each of source === undefined ? [] : filesLike(source)) {
        const isInto =
          isFile(each) && (/(?:^|\/)\.?$/.test(to) || paths.length > 1 || inImage(to) === image.workdir);
        // Copying package.json maps the whole package folder, even if its subfolders are copied separately.
        if (isInto && basename(each) === "package.json")
          image.copies.push({ source: dirname(each), target: inImage(to) });
        image.copies.push({
          source: each.replace(/\/$/, ""),
          target: isInto ? posix.join(inImage(to), basename(each)) : inImage(to),
        });
      }
    }
  }

  for (const [instruction, rest] of instructionsOf(textAt(dockerfile) ?? "")) {
    const variables = { ...declared, ...image.env };
    const words = jsonWords(rest) ?? expandedWords(rest, variables);
    const command = jsonWords(rest) ?? ["sh", "-c", rest];
    if (instruction === "FROM") {
      const [base = "", , stage] = words.filter((word) => !word.startsWith("--"));
      [image, hasOwnCommand] = [from(base), false];
      for (const name of [String(count++), stage?.toLowerCase() ?? []].flat()) stages.set(name, image);
    } else if (instruction === "CMD") [image.command, hasOwnCommand] = [command, true];
    else if (instruction === "ENTRYPOINT")
      Object.assign(image, { entrypoint: command }, !hasOwnCommand && { command: [] });
    else if (instruction === "WORKDIR") image.workdir = inImage(words.join(" "));
    else if (instruction === "VOLUME") image.folders.push(...words.map(inImage));
    else if (instruction === "COPY" || instruction === "ADD") copy(words);
    else if (instruction === "RUN") image.folders.push(...foldersMadeBy(rest, variables).map(inImage));
    else if (instruction === "ARG") {
      for (const [name = "", value] of words.map((word) => word.split(/=(.*)/s))) {
        const given = args[name] ?? value;
        if (given !== undefined) declared[name] = given;
      }
    } else if (instruction === "ENV") {
      const pairs = words[0]?.includes("=") === true ? words : [`${words[0]}=${words.slice(1).join(" ")}`];
      for (const [name = "", value = ""] of pairs.map((pair) => pair.split(/=(.*)/s))) {
        // Skip a variable that depends on an unset build argument, so that the env files can supply it.
        if (!value.includes(UNKNOWN) && (value !== "" || !rest.includes("$"))) image.env[name] = value;
      }
    }
  }
  return stages.get(target.toLowerCase()) ?? image;
}

/** Splits a Dockerfile into instructions, dropping comments and here-documents. */
function instructionsOf(text: string): (readonly [string, string])[] {
  return text
    .replaceAll(/^\s*#.*\n/gm, "")
    .replaceAll(/\\[ \t]*\n/g, " ")
    .replaceAll(/^.*<<-?["']?(\w+)["']?.*\n(?:.*\n)*?\s*\1$/gm, "")
    .split("\n")
    .map((line) => /^\s*(\w+)\s+(.*)$/.exec(line) ?? [])
    .map(([, instruction = "", rest = ""]) => [instruction.toUpperCase(), rest] as const);
}

function jsonWords(text: string): string[] | undefined {
  const words = tryJson(text);
  return Array.isArray(words) ? words.map(String) : undefined;
}

function filesLike(path: string): string[] {
  if (!/[*?]/.test(basename(path))) return [path];
  const names = existsSync(`${dirname(path)}/`) ? readdirSync(dirname(path)) : [];
  return names.filter((name) => matches(basename(path), name)).map((name) => join(dirname(path), name));
}

const foldersMadeBy = (command: string, variables: Variables): string[] =>
  commandsIn(command, variables).flatMap(([name, ...rest]) =>
    name === "mkdir" ? rest.filter((each) => !/^-|^\d+$|[\0{]/.test(each)) : [],
  );
