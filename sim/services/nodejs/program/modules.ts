/**
 * The module registry for one start of a program or worker thread. Module state is never shared between
 * registries.
 */
import RealModule, { isBuiltin } from "node:module";
import { join } from "node:path/posix";
import { createModuleClass } from "./common-modules.ts";
import { EsModules } from "./es-modules.ts";
import { likeOriginals } from "../like-original.ts";
import { Hooks, type HookSet, urlOfName } from "./hooks.ts";
import type { Loader } from "./loader.ts";
import { codeOf, declaredFormat, isEsModule, type ModuleCode } from "./module-code.ts";
import { REJECTION_MODE } from "../process/program-process.ts";
import { parseNodeOptions } from "./node-options.ts";
import type { ModuleFiles } from "./resolve/module-files.ts";
import { Resolver } from "./resolve/resolver.ts";
import { isTypeScript } from "./resolve/tsconfig.ts";
import type { Scope } from "./scope.ts";
import type { Import, LoadSettings, Modules } from "./module-access.ts";

/** The Node.js environment that the modules run in, either simulated or real. */
export interface ModuleHost {
  readonly scope: Scope;
  readonly files: ModuleFiles;
  readonly builtIn: (name: string) => object;
  /** Called before the body of a module runs. */
  readonly evaluating: (code: ModuleCode) => void;
}

/**
 * Packages that add TypeScript support to Node. They are stubbed out, because this loader compiles TypeScript
 * itself.
 */
const TYPESCRIPT_HOOKS: ReadonlySet<string> = new Set(
  `tsx tsx/cjs tsx/esm ts-node/register ts-node/register/transpile-only ts-node/esm ts-node/esm/transpile-only
  ts-node-maintained/register/esm ts-node-maintained/esm @poppinss/ts-exec
  @swc-node/register @swc-node/register/esm-register esbuild-register`.split(/\s+/),
);

export const isProvided = (name: string, { given }: LoadSettings): boolean =>
  isBuiltin(name) || TYPESCRIPT_HOOKS.has(name) || (given !== undefined && Object.hasOwn(given, name));

interface Registering {
  readonly parentURL?: string | URL;
  readonly data?: unknown;
}

export function createModules({ scope, files, builtIn, evaluating }: ModuleHost): Modules {
  const process = scope.global["process"] as NodeJS.Process;
  const resolver = new Resolver(files);
  const hooks = new Hooks();
  const here = (): string => join(process.cwd(), "noop.js");
  let settings: LoadSettings = {};

  function createRegistry(own: Hooks) {
    const loader: Loader = {
      scope,
      resolver,
      hooks: own,
      process,
      evaluating,
      meta: () => settings.meta,
      isProvided: (name) => isProvided(name, settings),
      provided(name) {
        if (name === "module" || name === "node:module") return Module;
        if (TYPESCRIPT_HOOKS.has(name)) announceTypeScript();
        return settings.given?.[name] ?? (isBuiltin(name) ? builtIn(name) : {});
      },
      importAt: (file, hasMeta) => es.importAt(file, hasMeta),
      requireModule: (file, code) => es.require(file, code),
    };
    const Module = createModuleClass(loader);
    const es: EsModules = new EsModules(loader, Module);
    const others = {
      ...COMPILE_CACHE,
      register,
      registerHooks: (set: HookSet) => own.addSync(set),
      syncBuiltinESMExports: () => es.syncBuiltIns(),
    };
    for (const name of [...SAME, ...Object.keys(others)]) {
      if (name in RealModule)
        Reflect.set(Module, name, Reflect.get(name in others ? others : RealModule, name));
    }
    likeOriginals(Module, RealModule);
    likeOriginals(Module.prototype, RealModule.prototype);
    return { loader, Module, es };
  }

  const { loader, Module, es } = createRegistry(hooks);
  /** Asynchronous loader hooks get their own module registry, because Node runs them in a separate thread. */
  let ofHooks: EsModules | undefined;

  function register(
    specifier: string | URL,
    parent?: string | URL | Registering,
    options?: Registering,
  ): void {
    const isUrl = typeof parent === "string" || parent instanceof URL;
    const { parentURL = here(), data } = isUrl ? { ...options, parentURL: parent } : (parent ?? {});
    ofHooks ??= createRegistry(new Hooks()).es;
    hooks.addAsync(
      ofHooks
        .importAt(String(parentURL))(specifier)
        .then(async (set: HookSet & { initialize?(data: unknown): unknown }) => {
          await set.initialize?.(data);
          return set;
        }),
    );
  }

  /**
   * Sets the properties that plugin and migration loaders check for TypeScript support before they accept
   * `.ts` files.
   */
  function announceTypeScript(): void {
    for (const extension of [".ts", ".tsx", ".cts", ".mts"])
      Module._extensions[extension] ??= Module._extensions[".js"];
    Object.defineProperty(process, "_preload_modules", { value: ["tsx"], configurable: true });
  }

  const load: Import = (specifier, options) => es.importAt(here())(specifier, options);

  return {
    global: scope.global,
    builtIn: (name) => loader.provided(name),
    import: load,
    patchEsModules: (patchFor) => void (es.patchFor = patchFor),
    async runMain(file, given, text) {
      settings = given;
      const options = parseNodeOptions(
        given.isHarness === true ? "" : process.env["NODE_OPTIONS"],
        given.execArgv,
      );
      Object.assign(resolver, {
        conditions: options.conditions,
        substitutes: given.substitutes,
        aliasesOf: given.aliasesOf,
      });
      for (const flag of options.flags) Reflect.set(process, flag, true);
      if (options.unhandledRejections !== "throw")
        Reflect.set(process, REJECTION_MODE, options.unhandledRejections);
      if (options.flags.includes("noProcessWarnings")) process.removeAllListeners("warning");
      if (isTypeScript(file)) announceTypeScript();
      Module._initPaths();
      const loadScript = Module._extensions[".js"];
      for (const name of options.require) Module.createRequire(here())(name);
      for (const name of options.loader) register(name);
      for (const name of options.import) await load(name);
      if (text !== undefined) {
        Object.assign(new Module(file), { filename: file })._compile(text, file, "commonjs");
        return {};
      }
      const main = Module._resolveFilename(file, null, true);
      es.mainUrl = urlOfName(main);
      // A require hook, such as Babel's, must transform the entry file before its module format can be
      // detected.
      const isHooked =
        Module._extensions[".js"] !== loadScript &&
        main.endsWith(".js") &&
        declaredFormat(files, main) === undefined;
      if (hooks.hasAsync || (!isHooked && isEsModule(files, main, codeOf(files, main))))
        return es.runMain(main);
      // Hide `then`, so that exports that are a promise are not awaited.
      return Object.create(Object(Module._load(main, null, true)) as object, { then: {} }) as object;
    },
  };
}

/** The members of `node:module` that hold no per-program state, so programs get the real ones. */
const SAME = [
  "builtinModules",
  "isBuiltin",
  "SourceMap",
  "findSourceMap",
  "constants",
  "findPackageJSON",
  "stripTypeScriptTypes",
  "getSourceMapsSupport",
];

/**
 * Stubs for functions that would affect the real process. Status 3 means that the compile cache is disabled.
 */
const COMPILE_CACHE = {
  enableCompileCache: () => ({ status: 3 }),
  getCompileCacheDir() {},
  flushCompileCache() {},
  setSourceMapsSupport() {},
};
