/** Reads the services of a Compose file: https://compose-spec.io. */
import { existsSync, readdirSync } from "node:fs";
import posix from "node:path/posix";
import { isNode, parseDocument, visit } from "yaml";
import { readUserText } from "../../../engine/files/env-file.ts";
import { ignoredAmong } from "../../nodejs/files/git-ignore.ts";
import { memoized } from "../../../engine/kernel/collections.ts";
import {
  type Fields,
  fieldsOf,
  filterFields,
  isObject,
  listOf,
  mapFields,
  textOf,
} from "../../workloads/openapi/json.ts";
import { InitError, isFile, type Variables } from "../draft.ts";
import type { Build, Mount } from "./dockerfile.ts";
import type { MadeUpValues } from "./made-up-values.ts";
import { wordsOf } from "./shell.ts";
import { dirname, join, relative, resolve } from "../../nodejs/host/paths.ts";

/** A service from a Compose file. All host paths in it are absolute. */
export interface ComposeService {
  readonly name: string;
  readonly aliases: readonly string[];
  readonly image: string;
  readonly build: Build | undefined;
  readonly entrypoint: readonly string[] | undefined;
  readonly command: readonly string[] | undefined;
  readonly workingDir: string | undefined;
  readonly environment: Variables;
  readonly envFiles: readonly string[];
  readonly ports: readonly { readonly published: number; readonly target: number }[];
  /** The project files and folders that are mounted, including `secrets` and `configs`. */
  readonly mounts: readonly Mount[];
  /** The mounts that are not project files. Only volumes that services can share have a name. */
  readonly volumes: readonly { readonly name: string; readonly target: string }[];
  /** The `depends_on` condition for each service that this one waits for. */
  readonly dependsOn: Readonly<Record<string, string>>;
  readonly healthPath: string | undefined;
  readonly profiles: readonly string[];
  readonly replicas: number;
  readonly restart: string;
  /** The attributes that `init` ignores even though they may affect the program. */
  readonly unread: readonly string[];
}

export interface Interpolation {
  readonly values: Readonly<Variables>;
  /** Called with the name of each variable that the Compose file references. */
  readonly used?: (name: string) => void;
  /** Supplies a value for a variable that is unset and has no default. */
  readonly missing: (name: string) => string;
}

const NAME = /^(?:docker-)?compose(?:[.-](.+))?\.ya?ml$/;
/**
 * Service attributes that are either handled here or irrelevant (images, logging, privileges, host
 * networking).
 */
const KNOWN =
  /^(?:x-.*|image|build|entrypoint|command|working_dir|environment|env_file|ports|expose|volumes|tmpfs|secrets|configs|depends_on|healthcheck|profiles|scale|deploy|restart|extends|links|networks|container_name|hostname|labels|annotations|logging|platform|pull_policy|develop|init|tty|stdin_open|attach|user|cap_add|cap_drop|security_opt|privileged|shm_size)$/;
/**
 * A synthetic key that lists a mapping's `!reset` and `!override` keys, which are not merged with those from
 * earlier files.
 */
const REPLACED = "!replaced";

/**
 * Finds the main Compose file and its override file. If there are none, it falls back to a development
 * variant.
 *
 * @param named the value of `COMPOSE_FILE`
 * @returns the chosen files, and the unused Compose files in the same folder
 */
export function findComposeFiles(root: string, named = ""): { files: string[]; others: string[] } {
  const given = named
    .split(":")
    .map((name) => resolve(root, name))
    .filter(isFile);
  for (const folder of [".", "docker", ".docker"].map((each) => join(root, each))) {
    const names =
      existsSync(folder) && !isFile(folder)
        ? readdirSync(folder)
            .toSorted()
            .filter((name) => NAME.test(name))
        : [];
    const withSuffix = (suffix: string): string[] =>
      names.filter((name) => (NAME.exec(name)?.[1] ?? "") === suffix).slice(0, 1);
    const usual = ["", "override"].flatMap(withSuffix);
    const found = usual.length > 0 ? usual : ["dev", "development", "local"].flatMap(withSuffix).slice(0, 1);
    const files = given.length > 0 ? given : found.map((name) => join(folder, name));
    if (files.length > 0)
      return {
        files,
        others: names.map((name) => join(folder, name)).filter((each) => !files.includes(each)),
      };
  }
  return { files: [], others: [] };
}

function parsed(text: string): unknown {
  // Keep every scalar as a string, so that variable values such as `1.10` and `0123` are not parsed as
  // numbers.
  const document = parseDocument(text, {
    schema: "failsafe",
    customTags: ["null"],
    merge: true,
    logLevel: "error",
  });
  if (document.errors[0] !== undefined) throw document.errors[0];
  visit(document, {
    Map(_, map) {
      const keysWith = (...tags: string[]): unknown[] =>
        map.items
          .filter(({ value }) => isNode(value) && tags.includes(value.tag ?? ""))
          .map(({ key }) => String(key));
      const replaced = keysWith("!reset", "!override");
      for (const key of keysWith("!reset")) map.delete(key);
      if (replaced.length > 0) map.set(REPLACED, document.createNode(replaced));
    },
  });
  return document.toJS();
}

/**
 * Reads and merges Compose files. Returns the services, and the included files that do not exist.
 * @param madeUp replaces the secrets in files that git ignores
 * @throws InitError
 */
export function readCompose(
  files: readonly string[],
  root: string,
  variables: Interpolation,
  madeUp: MadeUpValues,
): { services: ComposeService[]; missing: string[] } {
  const ignored = new Map<string, boolean>();
  const isIgnored = (file: string): boolean => memoized(ignored, file, () => ignoredAmong([file]).has(file));
  for (const file of files)
    if (!isIgnored(file)) madeUp.publicText += readUserText(file, relative(root, file));
  function documentOf(file: string): Fields {
    const name = relative(root, file);
    const text = readUserText(file, name);
    try {
      const document = parsed(text);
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
  /** Reads one service, merged with any that it `extends`. Its relative paths start from `folder`. */
  function serviceIn(file: string, folder: string, name: string, outer: readonly string[]): Fields {
    const own = fieldsOf(fieldsOf(documentOf(file)["services"])[name]);
    const { service = own["extends"], file: written } = fieldsOf(own["extends"]);
    const other = written === undefined ? file : resolve(folder, textOf(written));
    const otherFolder = other === file ? folder : dirname(other);
    const base =
      typeof service === "string"
        ? serviceIn(other, otherFolder, service, enter(`${file}: ${name}`, outer))
        : {};
    const fields = normalized(own, folder);
    return merged(base, isIgnored(file) ? madeUp.inService(fields) : fields);
  }
  /**
   * Merges Compose files into one project. Relative paths in all of them start from the first file's folder.
   */
  function projectOf(
    paths: readonly string[],
    outer: readonly string[],
    folder = dirname(paths[0] ?? root),
  ): Fields {
    const parts = paths.flatMap((file) => {
      const document = documentOf(file);
      const included = listOf(document["include"]).map((each) => {
        const { path = each, project_directory: directory } = fieldsOf(each);
        const named = [path].flat().map((one) => resolve(folder, textOf(one)));
        for (const one of named.filter((one) => !isFile(one))) missing.push(relative(root, one));
        return projectOf(
          named.filter(isFile),
          enter(file, outer),
          directory === undefined ? undefined : resolve(folder, textOf(directory)),
        );
      });
      const filesOf = (kind: string): Fields =>
        mapFields(
          document[kind],
          (each) => fieldsOf(each)["file"] && resolve(folder, textOf(fieldsOf(each)["file"])),
        );
      const services = mapFields(document["services"], (each, name) =>
        name === REPLACED ? each : serviceIn(file, folder, name, []),
      );
      return [...included, { services, secrets: filesOf("secrets"), configs: filesOf("configs") }];
    });
    return parts.reduce(merged, {});
  }
  const missing: string[] = [];
  const project = fieldsOf(withoutMarks(projectOf(files, [])));
  const services = Object.entries(fieldsOf(project["services"]));
  const links = services.flatMap(([, fields]) =>
    listOf(fieldsOf(fields)["links"]).map((each) => textOf(each).split(":")),
  );
  return {
    services: services.map(([name, fields]) => serviceOf(name, fieldsOf(fields), project, links)),
    missing,
  };
}

function withoutMarks(value: unknown): unknown {
  if (!isObject(value)) return value;
  const { [REPLACED]: _, ...others } = value;
  return mapFields(others, withoutMarks);
}

const VARIABLE = /\$(?:\$|([A-Za-z_]\w*)|\{(\w+)(?:(:?)([-?+])((?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*))?\})/g;

function interpolated(value: unknown, variables: Interpolation, key = ""): unknown {
  if (Array.isArray(value)) return value.map((each) => interpolated(each, variables));
  if (isObject(value)) return mapFields(value, (each, name) => interpolated(each, variables, name));
  if (typeof value !== "string") return value;
  // Ignore `A: ${A}`, which only passes on a value from the env files.
  if (/^(\w+)=\$(?:\1|\{\1\})$/.test(key === "" ? value : `${key}=${value}`)) return null;
  return value.replaceAll(
    VARIABLE,
    (...[whole, bare, braced, colon, operator, other]: (string | undefined)[]) => {
      if (whole === "$$") return "$";
      const name = bare ?? braced ?? "";
      variables.used?.(name);
      const found = variables.values[name];
      const isSet = found !== undefined && (found !== "" || colon !== ":");
      if (operator === "+") return isSet ? String(interpolated(other, variables)) : "";
      if (isSet) return found;
      return operator === "-" ? String(interpolated(other, variables)) : variables.missing(name);
    },
  );
}

function merged(earlier: Fields, over: Fields): Fields {
  const replaced = listOf(over[REPLACED]);
  const base = Object.fromEntries(Object.entries(earlier).filter(([name]) => !replaced.includes(name)));
  const own = mapFields(over, (value, name) => {
    if (isObject(value)) return merged(fieldsOf(base[name]), value);
    const isJoined = Array.isArray(value) && !["command", "entrypoint", "test"].includes(name);
    return isJoined ? [...new Set([...listOf(base[name]), ...value])] : (value ?? base[name]);
  });
  return { ...base, ...own };
}

/** Converts a service to Compose's long syntax with absolute paths, so that files can be merged. */
function normalized(service: Fields, folder: string): Fields {
  const { build, environment, env_file, depends_on, networks, volumes, tmpfs } = service;
  const mapping = (value: unknown): Fields =>
    Array.isArray(value)
      ? (Object.fromEntries(value.map((each) => textOf(each).split(/=(.*)/s))) as Fields)
      : fieldsOf(value);
  const { context = typeof build === "string" ? build : undefined, args } = fieldsOf(build);
  const mounts = listOf(volumes).map((each) => {
    const parts = isObject(each) ? [each["source"], each["target"]].map(textOf) : textOf(each).split(":");
    const [source = "", target = ""] = parts.length === 1 ? ["", ...parts] : parts;
    const isOfProject =
      source.startsWith(".") || (fieldsOf(each)["type"] === "bind" && !/^[/~]/.test(source));
    return [
      posix.resolve("/", target),
      { source: isOfProject ? resolve(folder, source) : source, isOfProject },
    ] as const;
  });
  return {
    ...service,
    build: build && {
      ...fieldsOf(build),
      folder,
      context: context && resolve(folder, textOf(context)),
      args: mapping(args),
    },
    environment: mapping(environment),
    depends_on: mapping(depends_on),
    networks: mapping(networks),
    env_file: [env_file ?? []].flat().map((each) => resolve(folder, textOf(fieldsOf(each)["path"] ?? each))),
    tmpfs: [tmpfs ?? []].flat(),
    volumes: Object.fromEntries(mounts),
  };
}

const textsIn = (fields: unknown): Variables =>
  filterFields(fieldsOf(fields), (value) => typeof value === "string") as Variables;

/**
 * Converts a merged Compose service. `links` holds the `links` entries of all services, as pairs of service
 * name and alias.
 */
function serviceOf(
  name: string,
  service: Fields,
  project: Fields,
  links: readonly string[][],
): ComposeService {
  const { image, build, entrypoint, command, environment, ports, healthcheck, networks, deploy } = service;
  const {
    folder,
    context = folder,
    dockerfile = "Dockerfile",
    target,
    args,
    dockerfile_inline,
  } = fieldsOf(build);
  const words = (value: unknown): string[] | undefined => {
    if (typeof value !== "string") return Array.isArray(value) ? value.map(textOf) : undefined;
    return wordsOf(value) ?? ["sh", "-c", value];
  };
  const aliases = [
    ...Object.values(fieldsOf(networks)).flatMap((each) => listOf(fieldsOf(each)["aliases"])),
    ...links.flatMap(([linked, alias]) => (linked === name ? alias : [])),
  ];
  const test = [fieldsOf(healthcheck)["test"]].flat().map(textOf).join(" ");
  const volumesOf = (isOfProject: boolean): Mount[] =>
    Object.entries(fieldsOf(service["volumes"]))
      .filter(([, each]) => fieldsOf(each)["isOfProject"] === isOfProject)
      .map(([path, each]) => ({ source: textOf(fieldsOf(each)["source"]), target: path }));
  const files = Object.entries({ secrets: "/run/secrets", configs: "/" }).flatMap(([kind, place]) =>
    listOf(service[kind]).map((each) => {
      const { source = each, target: path = source } = fieldsOf(each);
      return {
        source: textOf(fieldsOf(project[kind])[textOf(source)]),
        target: posix.resolve(place, textOf(path)),
      };
    }),
  );
  const replicas = Number(fieldsOf(deploy)["replicas"] ?? service["scale"] ?? 1);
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
          args: textsIn(args),
        }
      : undefined,
    entrypoint: words(entrypoint),
    command: words(command),
    workingDir: textOf(service["working_dir"]) || undefined,
    environment: textsIn(environment),
    envFiles: listOf(service["env_file"]).map(textOf),
    ports: listOf(ports).map((each) => {
      const parts = isObject(each) ? [each["published"], each["target"]] : textOf(each).split(":");
      return {
        published: Number.parseInt(textOf(parts.at(-2))),
        target: Number.parseInt(textOf(parts.at(-1))),
      };
    }),
    mounts: [...volumesOf(true), ...files.filter(({ source }) => source !== "")],
    volumes: [
      ...volumesOf(false).map(({ source, target: path }) => ({ name: source, target: path })),
      ...listOf(service["tmpfs"]).map((each) => ({ name: "", target: textOf(each).replace(/:.*/, "") })),
    ],
    dependsOn: mapFields(service["depends_on"], (each) => textOf(fieldsOf(each)["condition"])),
    healthPath: /(?:localhost|127\.0\.0\.1|0\.0\.0\.0)[^/\s]*(\/[\w./-]*)/.exec(test)?.[1],
    profiles: listOf(service["profiles"]).map(textOf),
    replicas: Number.isInteger(replicas) && replicas >= 0 ? replicas : 1,
    restart: textOf(fieldsOf(fieldsOf(deploy)["restart_policy"])["condition"] ?? service["restart"]),
    unread: [
      ...Object.keys(service).filter((key) => !KNOWN.test(key)),
      ...("resources" in fieldsOf(deploy) ? ["deploy.resources"] : []),
      ...(Number.isInteger(replicas) ? [] : ["its number of replicas, which is not a number"]),
      ...(dockerfile_inline === undefined ? [] : ["dockerfile_inline"]),
      ...files.filter(({ source }) => source === "").map(({ target: path }) => path),
    ],
  };
}
