/**
 * Reads the parts of a Vitest or Jest configuration that tests need. A configuration is code, so it runs on
 * the simulated client machine, where it cannot affect the real computer. Its plugins are not loaded.
 */
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { readEnvFile } from "../../../engine/files/env-file.ts";
import type { LoadSettings, Modules } from "../../nodejs/program/module-access.ts";
import { projectFiles } from "../../nodejs/program/resolve/module-files.ts";
import { isInstalled } from "../../nodejs/program/resolve/packages.ts";
import { firstOf, isPath, resolveInProject } from "../../nodejs/program/resolve/resolve.ts";
import { type Fields, fieldsOf, isObject, mapFields, textOf } from "../openapi/json.ts";
import type { Runner } from "./suite.ts";
import { listInput } from "../../nodejs/files/inputs.ts";
import { basename, dirname, join, relative, resolve, urlOfPath } from "../../nodejs/host/paths.ts";

export interface RunnerConfig {
  readonly setup: readonly string[];
  readonly aliasesOf: LoadSettings["aliasesOf"];
  readonly env: Readonly<Record<string, string>>;
  readonly timeoutMs: number | undefined;
  /** The methods of `vi` or `jest` to call before each test. */
  readonly resets: readonly string[];
  /** The configuration options that affect tests but are not supported here. */
  readonly unapplied: readonly string[];
}

export const NO_CONFIG: RunnerConfig = {
  setup: [],
  aliasesOf: undefined,
  env: {},
  timeoutMs: undefined,
  resets: [],
  unapplied: [],
};

/**
 * Matches names like `vitest.config.ts` and `jest-e2e.json`, capturing the tool and any qualifier such as
 * `e2e`.
 */
const NAME =
  /^(jest|vitest|vite)(?:[.-](?!config)(\w+))?(?:\.config(?:\.(\w+))?\.[cm]?[jt]s|(?:\.config)?\.json)$/;

const isFile = (path: string): boolean => projectFiles.kindOf(path) === "file";

/** Returns the file's folder and its ancestors, up to the package root. */
function foldersOf(file: string): string[] {
  const folder = dirname(file);
  if (isFile(join(folder, "package.json"))) return [folder];
  return folder === file ? [] : [folder, ...foldersOf(folder)];
}

/**
 * Finds the nearest configuration file. One with a qualifier such as `e2e` counts only if the test's path
 * contains that word.
 */
export function findConfig(test: string, runner: Runner): string | undefined {
  const folders = runner === "node" ? [] : foldersOf(test);
  const words = relative(folders.at(-1) ?? "/", test).split(/\W/);
  const found = firstOf(folders, (folder) => {
    const ranked = namesIn(folder).flatMap((name) => {
      const [, tool, before, after] = NAME.exec(name) ?? [];
      const word = before ?? after;
      if (tool?.startsWith(runner.slice(0, 4)) !== true || (word !== undefined && !words.includes(word)))
        return [];
      return { name, rank: (tool === runner ? 0 : 2) + (word === undefined ? 1 : 0) };
    });
    const [best] = ranked.sort((a, b) => a.rank - b.rank);
    return best === undefined ? null : join(folder, best.name);
  });
  const manifest = join(folders.at(-1) ?? "/", "package.json");
  return found ?? (runner === "jest" && isFile(manifest) ? manifest : undefined);
}

function namesIn(folder: string): string[] {
  return tryOr(() => listInput(folder).sort(), []);
}

/** Returns the runner's working directory: the package root of the configuration file. */
export const projectOf = (config: string): string =>
  foldersOf(config).find((folder) => isFile(join(folder, "package.json"))) ?? dirname(config);

const PLUGIN = /^(?:@[^/]+\/)?(?:vite-|unplugin-|rollup-plugin-)|^@(?:vitejs|rollup)\/plugin-/;
/** Matches plugins, presets and environments whose work the simulator's module loader already does. */
const BUILT_IN = /swc|tsconfig-paths|^ts-jest|^(?:jest-environment-)?node$/;

/** Emulates Vite's `loadEnv`. */
function loadEnv(mode: string, folder: string, prefixes: string | readonly string[] = "VITE_"): Fields {
  const files = [".env", ".env.local", `.env.${mode}`, `.env.${mode}.local`].map((name) =>
    join(folder, name),
  );
  return Object.fromEntries(
    files
      .filter(isFile)
      .flatMap((file) => Object.entries(readEnvFile(file, basename(file))))
      .filter(([name]) => [prefixes].flat().some((prefix) => name.startsWith(prefix))),
  );
}

/** Emulates Vite's `mergeConfig`. */
function mergeConfig(a: unknown, b: unknown): unknown {
  if (a === undefined || b === undefined) return a ?? b;
  if (Array.isArray(a) || Array.isArray(b)) return [a, b].flat();
  return isObject(a) && isObject(b)
    ? { ...a, ...mapFields(b, (each, name) => mergeConfig(a[name], each)) }
    : b;
}

/**
 * Stubs for the runner and plugin modules that a configuration imports. The real ones need native code and
 * child processes.
 */
function standIns(project: string): Readonly<Record<string, object>> {
  const same = (config: unknown): unknown => config;
  const lists = { include: [], exclude: [], coverage: { exclude: [] } };
  const helpers = {
    defineConfig: same,
    defineProject: same,
    mergeConfig,
    loadEnv: (...[mode, folder, prefixes]: Parameters<typeof loadEnv>) =>
      loadEnv(mode, resolve(project, folder), prefixes),
    configDefaults: lists,
    coverageConfigDefaults: lists,
    defaultInclude: [],
    defaultExclude: [],
  };
  function pluginOf(name: string): object {
    const plugin: object = new Proxy(() => ({ name }), {
      get: (_, key) => (key === "then" ? undefined : plugin),
    });
    return plugin;
  }
  const named = { "vitest/config": helpers, vite: helpers, jest: helpers };
  const isPlugin = (name: string | symbol): name is string => typeof name === "string" && PLUGIN.test(name);
  return new Proxy(named, {
    get: (_, name): unknown => (isPlugin(name) ? pluginOf(name) : Reflect.get(named, name)),
    getOwnPropertyDescriptor: (_, name) =>
      isPlugin(name) ? { configurable: true } : Reflect.getOwnPropertyDescriptor(named, name),
  });
}

export async function readConfig(modules: Modules, file: string, runner: Runner): Promise<RunnerConfig> {
  const project = projectOf(file);
  await modules.runMain(file, { given: standIns(project), isHarness: true }, "");
  const { default: exported } = (await modules.import(urlOfPath(file))) as Fields;
  const made: unknown = await (typeof exported === "function"
    ? exported({ mode: "test", command: "serve" })
    : exported);
  if (runner === "jest")
    return jestConfig(
      fieldsOf(basename(file) === "package.json" ? fieldsOf(made)["jest"] : made),
      dirname(file),
    );
  return vitestConfig(fieldsOf(made), project, dirname(file));
}

function vitestConfig(vite: Fields, project: string, folder: string): RunnerConfig {
  const test = fieldsOf(vite["test"]);
  const root = resolve(project, textOf(test["root"] ?? vite["root"]));
  const aliases = [test["alias"], fieldsOf(vite["resolve"])["alias"]].flatMap((given) =>
    Array.isArray(given)
      ? given.map(fieldsOf)
      : Object.entries(fieldsOf(given)).map(([find, replacement]) => ({ find, replacement })),
  );
  return {
    ...sharedOptions({ ...vite, ...test }, [test["setupFiles"]], [root, folder]),
    env: mapFields({ ...loadEnv("test", root), ...fieldsOf(test["env"]) }, String),
    aliasesOf: aliasing(root, (specifier) => {
      const { find, replacement } =
        aliases.find(({ find: each }) =>
          each instanceof RegExp
            ? specifier.search(each) >= 0
            : `${specifier}/`.startsWith(textOf(each).replace(/\/?$/, "/")),
        ) ?? {};
      if (find === undefined) return [];
      const target = specifier.replace(find as string | RegExp, textOf(replacement));
      // In Vite, a path such as `/src` may be relative to the project root.
      return isPath(target) ? [target, join(root, target)] : [target];
    }),
  };
}

function jestConfig(jest: Fields, folder: string): RunnerConfig {
  const root = resolve(folder, textOf(jest["rootDir"]));
  const textsIn = (value: unknown): string[] =>
    [value ?? []].flat().map((each) => textOf(each).replace("<rootDir>", () => root));
  const mapper = Object.entries(fieldsOf(jest["moduleNameMapper"])).map(
    ([pattern, targets]) => [new RegExp(pattern), textsIn(targets)] as const,
  );
  const folders = [...textsIn(jest["modulePaths"]), ...textsIn(jest["moduleDirectories"])].filter(
    (each) => each !== "node_modules",
  );
  return {
    ...sharedOptions(jest, [textsIn(jest["setupFiles"]), textsIn(jest["setupFilesAfterEnv"])], [root]),
    env: {},
    aliasesOf: aliasing(root, (specifier, from) => {
      const [pattern, targets = []] = mapper.find(([each]) => each.test(specifier)) ?? [];
      const groups = pattern?.exec(specifier);
      if (groups)
        return targets.map((each) => each.replaceAll(/\$(\d+)/g, (_, at) => groups[Number(at)] ?? ""));
      const isMissing =
        folders.length > 0 && !isPath(specifier) && resolveInProject(specifier, from) === null;
      return isMissing ? folders.map((each) => resolve(root, each, specifier)) : [];
    }),
  };
}

/**
 * Ignores aliases that replace an installed package with a mock (`ioredis-mock`), since tests must use the
 * service's database.
 */
function aliasing(
  root: string,
  targetsOf: NonNullable<RunnerConfig["aliasesOf"]>,
): RunnerConfig["aliasesOf"] {
  return (specifier, from) =>
    (isInstalled(from) ? [] : targetsOf(specifier, from)).filter(
      (target) =>
        !/mock|fake|stub/i.test(target.replace(root, "")) ||
        !isInstalled(resolveInProject(specifier, from) ?? ""),
    );
}

const RESETS = {
  restoreMocks: "restoreAllMocks",
  mockReset: "resetAllMocks",
  resetMocks: "resetAllMocks",
  clearMocks: "clearAllMocks",
  unstubEnvs: "unstubAllEnvs",
  unstubGlobals: "unstubAllGlobals",
};
const UNAPPLIED =
  /^(?:globalSetup|projects|workspace|define|plugins|environment|testEnvironment|preset|resolver|automock)$/;

function sharedOptions(options: Fields, setup: readonly unknown[], roots: readonly string[]) {
  const timeouts = [options["testTimeout"], options["hookTimeout"]].filter(
    (each) => typeof each === "number",
  );
  const matters = (value: unknown): boolean =>
    Boolean(value) && !BUILT_IN.test(textOf(fieldsOf(value)["name"] ?? value));
  function setupFile(name: string): string {
    const found = firstOf(roots, (root) =>
      firstOf([resolve(root, name), name], (each) => resolveInProject(each, join(root, "noop.js"))),
    );
    if (found === null) throw new Error(`there is no setup file ${name}`);
    return found;
  }
  return {
    setup: setup
      .flat()
      .filter((each) => typeof each === "string")
      .map(setupFile),
    timeoutMs: timeouts.length === 0 ? undefined : Math.max(5000, ...timeouts),
    resets: Object.entries(RESETS).flatMap(([option, method]) => (options[option] === true ? method : [])),
    unapplied: Object.keys(options).filter(
      (name) => UNAPPLIED.test(name) && [options[name]].flat(2).some(matters),
    ),
  };
}
