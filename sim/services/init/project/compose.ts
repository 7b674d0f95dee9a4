/** Reads the services of a Compose file: https://compose-spec.io. */
import { existsSync, readdirSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { parse } from "yaml";
import { readUserText } from "../../../engine/files/env-file.ts";
import { ignoredAmong } from "../../../engine/files/git-ignore.ts";
import { type Fields, fieldsOf, isObject, listOf, mapFields, textOf } from "../../workloads/openapi/json.ts";
import { InitError, isFile, type Variables } from "../draft.ts";
import { splitCommands } from "./commands.ts";
import type { MadeUpValues } from "./made-up-values.ts";

/** Paths are absolute. */
export interface ComposeService {
  readonly name: string;
  readonly aliases: readonly string[];
  readonly image: string;
  readonly build:
    { readonly context: string; readonly dockerfile: string; readonly target: string } | undefined;
  readonly entrypoint: readonly string[] | undefined;
  readonly command: readonly string[] | undefined;
  readonly environment: Variables;
  readonly envFiles: readonly string[];
  readonly ports: readonly { readonly published: number; readonly target: number }[];
  readonly mounts: readonly { readonly source: string; readonly target: string }[];
  /** The condition for each service that it waits for. */
  readonly dependsOn: Readonly<Record<string, string>>;
  readonly healthPath: string | undefined;
}

export interface Interpolation {
  readonly values: Readonly<Variables>;
  /** For a variable without value and default. */
  readonly missing: (name: string) => string;
}

const NAME = /^(?:docker-)?compose(?:[.-](override|dev|development|local))?\.ya?ml$/;

/** The main file, and its override or else its file for development. */
export function findComposeFiles(root: string): string[] {
  for (const folder of [".", "docker", ".docker"].map((each) => join(root, each))) {
    const names = existsSync(folder) && !isFile(folder) ? readdirSync(folder).toSorted() : [];
    const withSuffix = (suffix: string): string[] =>
      names.filter((name) => NAME.test(name) && (NAME.exec(name)?.[1] ?? "") === suffix).slice(0, 1);
    const found = [
      ...withSuffix(""),
      ...["override", "dev", "development", "local"].flatMap(withSuffix).slice(0, 1),
    ];
    if (found.length > 0) return found.map((name) => join(folder, name));
  }
  return [];
}

/** @param madeUp replaces the secrets of files that git ignores @throws InitError */
export function readCompose(
  files: readonly string[],
  root: string,
  variables: Interpolation,
  madeUp: MadeUpValues,
): ComposeService[] {
  const ignored = new Map<string, boolean>();
  function isIgnored(file: string): boolean {
    if (!ignored.has(file)) ignored.set(file, ignoredAmong([file]).has(file));
    return ignored.get(file) === true;
  }
  for (const file of files)
    if (!isIgnored(file)) madeUp.publicText += readUserText(file, relative(root, file));
  function documentOf(file: string): Fields {
    const name = relative(root, file);
    const text = readUserText(file, name);
    try {
      // Every scalar stays as it was typed: `1.10` and `0123` are values of variables.
      const document: unknown = parse(text, {
        schema: "failsafe",
        customTags: ["null"],
        merge: true,
        logLevel: "error",
      });
      if (document !== null && !isObject(document)) throw new Error('expected a mapping with "services"');
      return fieldsOf(interpolated(document, variables));
    } catch (error) {
      throw new InitError(`${name}: ${(error as Error).message.replace(/:?\n.*/s, "")}`);
    }
  }
  function enter(place: string, outer: readonly string[]): string[] {
    if (outer.includes(place)) throw new InitError(`${relative(root, place)} includes or extends itself`);
    return [...outer, place];
  }
  function serviceIn(file: string, name: string, outer: readonly string[]): Fields {
    const own = fieldsOf(fieldsOf(documentOf(file)["services"])[name]);
    const { service = own["extends"], file: other = file } = fieldsOf(own["extends"]);
    const base =
      typeof service === "string"
        ? serviceIn(resolve(dirname(file), textOf(other)), service, enter(`${file}: ${name}`, outer))
        : {};
    const fields = normalized(own, dirname(file));
    return merged(base, isIgnored(file) ? madeUp.inService(fields) : fields);
  }
  function servicesIn(file: string, outer: readonly string[]): Fields {
    const { include, services } = documentOf(file);
    const included = listOf(include)
      .flatMap((each) => fieldsOf(each)["path"] ?? each)
      .map((path) => resolve(dirname(file), textOf(path)))
      .filter(isFile);
    return [
      ...included.map((each) => servicesIn(each, enter(file, outer))),
      mapFields(services, (_, name) => serviceIn(file, name, [])),
    ].reduce(merged);
  }
  return Object.entries(files.map((file) => servicesIn(file, [])).reduce(merged, {})).map(([name, fields]) =>
    serviceOf(name, fieldsOf(fields)),
  );
}

const VARIABLE = /\$(?:\$|([A-Za-z_]\w*)|\{(\w+)(?:(:?)([-?+])((?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*))?\})/g;

function interpolated(value: unknown, variables: Interpolation, key = ""): unknown {
  if (Array.isArray(value)) return value.map((each) => interpolated(each, variables));
  if (isObject(value)) return mapFields(value, (each, name) => interpolated(each, variables, name));
  if (typeof value !== "string") return value;
  // `A: ${A}` only passes on what the env files have.
  if (/^(\w+)=\$(?:\1|\{\1\})$/.test(key === "" ? value : `${key}=${value}`)) return null;
  return value.replaceAll(
    VARIABLE,
    (...[whole, bare, braced, colon, operator, other]: (string | undefined)[]) => {
      if (whole === "$$") return "$";
      const name = bare ?? braced ?? "";
      const found = variables.values[name];
      const isSet = found !== undefined && (found !== "" || colon !== ":");
      if (operator === "+") return isSet ? String(interpolated(other, variables)) : "";
      if (isSet) return found;
      return operator === "-" ? String(interpolated(other, variables)) : variables.missing(name);
    },
  );
}

function merged(base: Fields, over: Fields): Fields {
  const own = mapFields(over, (value, name) => {
    if (isObject(value)) return merged(fieldsOf(base[name]), value);
    return ["ports", "volumes", "env_file"].includes(name)
      ? [...listOf(base[name]), ...listOf(value)]
      : (value ?? base[name]);
  });
  return { ...base, ...own };
}

/** In the long syntax, with absolute paths, so that files can be merged. */
function normalized(service: Fields, folder: string): Fields {
  const { build, environment, env_file, depends_on, volumes } = service;
  const mapping = (value: unknown): Fields =>
    Array.isArray(value)
      ? (Object.fromEntries(value.map((each) => textOf(each).split(/=(.*)/s))) as Fields)
      : fieldsOf(value);
  const context = typeof build === "string" ? build : fieldsOf(build)["context"];
  return {
    ...service,
    build: build && { ...fieldsOf(build), folder, context: context && resolve(folder, textOf(context)) },
    environment: mapping(environment),
    depends_on: mapping(depends_on),
    env_file: [env_file ?? []].flat().map((each) => resolve(folder, textOf(fieldsOf(each)["path"] ?? each))),
    volumes: listOf(volumes).flatMap((each) => {
      const [source = "", target = ""] = isObject(each)
        ? [each["source"], each["target"]].map(textOf)
        : textOf(each).split(":");
      return source.startsWith(".") ? [{ source: resolve(folder, source), target }] : [];
    }),
  };
}

function serviceOf(name: string, service: Fields): ComposeService {
  const { image, build, entrypoint, command, environment, ports, healthcheck, networks } = service;
  const { folder, context = folder, dockerfile = "Dockerfile", target } = fieldsOf(build);
  const words = (value: unknown): string[] | undefined => {
    if (typeof value !== "string") return Array.isArray(value) ? value.map(textOf) : undefined;
    const [first = [], ...others] = splitCommands(value.replaceAll(/\n(?=\s*-)/g, " "));
    return others.length === 0 ? first : ["sh", "-c", value];
  };
  const aliases = Object.values(fieldsOf(networks)).flatMap((each) => listOf(fieldsOf(each)["aliases"]));
  const test = [fieldsOf(healthcheck)["test"]].flat().map(textOf).join(" ");
  return {
    name,
    aliases: [name, service["container_name"], service["hostname"], ...aliases]
      .map((each) => textOf(each).toLowerCase())
      .filter(Boolean),
    image: textOf(image),
    build: isObject(build)
      ? {
          context: textOf(context),
          dockerfile: resolve(textOf(context), textOf(dockerfile)),
          target: textOf(target),
        }
      : undefined,
    entrypoint: words(entrypoint),
    command: words(command),
    environment: Object.fromEntries(
      Object.entries(fieldsOf(environment)).filter(
        (entry): entry is [string, string] => typeof entry[1] === "string",
      ),
    ),
    envFiles: service["env_file"] as string[],
    ports: listOf(ports).map((each) => {
      const parts = isObject(each) ? [each["published"], each["target"]] : textOf(each).split(":");
      return {
        published: Number.parseInt(textOf(parts.at(-2))),
        target: Number.parseInt(textOf(parts.at(-1))),
      };
    }),
    mounts: service["volumes"] as ComposeService["mounts"],
    dependsOn: mapFields(service["depends_on"], (each) => textOf(fieldsOf(each)["condition"])),
    healthPath: /(?:localhost|127\.0\.0\.1|0\.0\.0\.0)[^/\s]*(\/[\w./-]*)/.exec(test)?.[1],
  };
}
