/**
 * The CommonJS `Module` class, created anew for each start of a program. Tracers, compilers and frameworks
 * patch its undocumented methods, so they have Node's names and call each other in Node's order: `require`,
 * `_load`, `_resolveFilename`, `load`, `_extensions`, `_compile`.
 */
import { createRequire } from "node:module";
import { basename, delimiter, dirname, join, resolve } from "node:path/posix";
import { isNextConfigCompiler, nextConfigCompiler } from "../addons/next-config.ts";
import { isPrismaRuntime, withoutNativeEngine } from "../addons/prisma.ts";
import { codedError, errorCode, unknownBuiltIn } from "../coded-error.ts";
import { nameOfUrl, sourceText, urlOfName } from "./hooks.ts";
import type { Loader } from "./loader.ts";
import { codeOf, type Format, isEsModule, textOf, WRAPPER } from "./module-code.ts";
import { packageFolders } from "./resolve/packages.ts";
import { CONDITIONS, firstOf, isPath } from "./resolve/resolve.ts";
import { tsconfigOf } from "./resolve/tsconfig.ts";
import { runTranspiled } from "./transpiled.ts";
import { pathOfUrl, urlOfPath } from "../host/paths.ts";

export interface CommonModule {
  id: string;
  path: string;
  exports: unknown;
  filename: string | null;
  loaded: boolean;
  children: CommonModule[];
  paths?: string[];
  parent: Parent;
  require(id: string): unknown;
  load(file: string): void;
  _compile(text: string, file: string, format?: Format): unknown;
}

/** A parent module may be incomplete, because some packages construct their own. */
type Parent = Partial<CommonModule> | null | undefined;

type Extension = (module: CommonModule, file: string) => void;

interface ResolveOptions {
  readonly paths?: readonly string[];
}

export interface ModuleClass {
  new (id?: string, parent?: Parent): CommonModule;
  _cache: Record<string, CommonModule | undefined>;
  _extensions: Record<string, Extension | undefined>;
  globalPaths: string[];
  _load(request: string, parent?: Parent, isMain?: boolean): unknown;
  _resolveFilename(request: string, parent?: Parent, isMain?: boolean, options?: ResolveOptions): string;
  _resolveLookupPaths(request: string, parent?: Parent): string[] | null;
  _nodeModulePaths(folder: string): string[];
  _initPaths(): void;
  createRequire(from: string | URL): (id: string) => unknown;
}

const realRequire = createRequire(import.meta.url);

export function createModuleClass(loader: Loader): ModuleClass {
  const { process, resolver } = loader;

  class Module implements CommonModule {
    id: string;
    path: string;
    exports: unknown = {};
    filename: string | null = null;
    loaded = false;
    children: CommonModule[] = [];
    declare paths?: string[];
    declare parent: Parent;

    constructor(id = "", parent?: Parent) {
      this.id = id;
      this.path = dirname(id);
      Object.defineProperty(this, "parent", { value: parent, writable: true, configurable: true });
      parent?.children?.push(this);
    }

    require(id: string): unknown {
      // Let Node throw its own error for an invalid id.
      if (typeof id !== "string" || id === "") realRequire(id);
      return Module._load(id, this, false);
    }

    load(file: string): void {
      this.filename = file;
      this.paths = Module._nodeModulePaths(dirname(file));
      extensionFor(Module, file)(this, file);
      this.loaded = true;
    }

    _compile(text: string, file: string, format?: Format): unknown {
      return evaluate(loader, Module, this, { text, file, format });
    }

    static Module = Module;
    static _cache = Object.create(null) as ModuleClass["_cache"];
    static _pathCache = Object.create(null) as object;
    static _extensions = createExtensions(loader);
    static globalPaths: string[] = [];
    static wrapper = [`(${WRAPPER}`, "\n});"];
    static wrap = (text: string): string => Module.wrapper.join(text);
    static runMain = (file = process.argv[1] ?? ""): unknown => Module._load(resolve(file), null, true);
    static _load: ModuleClass["_load"] = (request, parent, isMain = false) =>
      load(loader, Module, request, parent, isMain);
    static _nodeModulePaths = (folder: string): string[] => [
      ...packageFolders(folder.startsWith("/") ? folder : resolve(folder)),
    ];

    static _initPaths = (): void => {
      Module.globalPaths = (process.env["NODE_PATH"] ?? "")
        .split(delimiter)
        .filter(Boolean)
        .map((each) => resolve(each));
    };

    static _resolveLookupPaths = (request: string, parent?: Parent): string[] | null => {
      if (loader.isProvided(request)) return null;
      return request.startsWith(".")
        ? [dirname(fileOf(parent))]
        : [...(parent?.paths ?? []), ...Module.globalPaths];
    };

    static _findPath = (request: string, paths?: readonly string[] | null): string | false => {
      const extensions = Object.keys(Module._extensions);
      const find = (folder: string): string | null =>
        resolver.find(request, resolve(folder, NO_FILE), "require", {
          folders: [resolve(folder)],
          extensions,
        });
      return firstOf(request.startsWith("/") ? ["/"] : (paths ?? []), find) ?? false;
    };

    static _resolveFilename: ModuleClass["_resolveFilename"] = (request, parent, _isMain, options) => {
      if (loader.isProvided(request)) return request;
      const parents = options?.paths?.map((folder) => ({ filename: resolve(folder, NO_FILE) })) ?? [parent];
      const found = firstOf<Parent>(parents, (each) => findFile(loader, Module, request, each));
      if (found === null) throw notFound(request, parent);
      return found;
    };

    static createRequire = (from: string | URL): ((id: string) => unknown) => {
      // Let Node throw its own error for anything but an absolute path or file URL.
      if (!/^(?:\/|file:\/\/\/)/i.test(String(from))) createRequire(from);
      const path = typeof from === "string" && from.startsWith("/") ? from : pathOfUrl(from);
      const module = new Module(path.endsWith("/") ? join(path, NO_FILE) : path);
      module.filename = module.id;
      module.paths = Module._nodeModulePaths(module.path);
      return requireOf(loader, Module, module);
    };
  }
  return Module;
}

/** A placeholder name for the requiring file, used when only its folder is known. */
const NO_FILE = "noop.js";

const fileOf = (parent: Parent): string =>
  parent?.filename?.startsWith("/") ? parent.filename : resolve(parent?.filename || NO_FILE);

function findFile({ resolver }: Loader, Module: ModuleClass, request: string, parent: Parent): string | null {
  const from = fileOf(parent);
  const usual = isPath(request) ? [] : packageFolders(dirname(from));
  const paths = parent?.paths ?? usual;
  const found = usual.every((folder, index) => paths[index] === folder)
    ? resolver.find(request, from, "require")
    : null;
  if (found !== null) return found;
  const folders = [...paths, ...Module.globalPaths].map((folder) => resolve(folder));
  return resolver.find(request, from, "require", { folders, extensions: Object.keys(Module._extensions) });
}

function notFound(request: string, parent: Parent): Error {
  const requireStack: string[] = [];
  for (let each = parent; each; each = each.parent) requireStack.push(each.filename ?? each.id ?? "");
  const stack = requireStack.length === 0 ? "" : ["\nRequire stack:", ...requireStack].join("\n- ");
  return Object.assign(codedError("MODULE_NOT_FOUND", `Cannot find module '${request}'${stack}`), {
    requireStack,
  });
}

function resolveWithHooks(
  { hooks }: Loader,
  Module: ModuleClass,
  request: string,
  parent: Parent,
  isMain: boolean,
): string {
  if (!hooks.hasSync) return Module._resolveFilename(request, parent, isMain);
  const context = { parentURL: urlOfPath(fileOf(parent)), conditions: CONDITIONS.require };
  return nameOfUrl(
    hooks.sync("resolve", request, context, (name) => ({
      url: urlOfName(Module._resolveFilename(name, parent, isMain)),
    })).url,
  );
}

function load(
  loader: Loader,
  Module: ModuleClass,
  request: string,
  parent: Parent,
  isMain: boolean,
): unknown {
  if (request.startsWith("node:") && !loader.isProvided(request)) throw unknownBuiltIn(request);
  const file = resolveWithHooks(loader, Module, request, parent, isMain);
  const before = Module._cache[file];
  if (before !== undefined) {
    if (parent?.children?.includes(before) === false) parent.children.push(before);
    return before.exports;
  }
  if (loader.isProvided(file)) return loader.provided(file);
  const module = (Module._cache[file] = new Module(file, parent));
  if (isMain) Object.assign(loader.process, { mainModule: Object.assign(module, { id: "." }) });
  try {
    if (isNextConfigCompiler(file)) module.exports = nextConfigCompiler(module, Module);
    else module.load(file);
    if (isPrismaRuntime(file))
      module.exports = withoutNativeEngine(module.exports as object, file, (id) => module.require(id));
  } catch (error) {
    delete Module._cache[file];
    if (parent?.children !== undefined) parent.children = parent.children.filter((each) => each !== module);
    throw error;
  }
  return module.exports;
}

/** Returns the handler for the file's longest registered extension. */
function extensionFor({ _extensions }: ModuleClass, file: string): Extension {
  const name = basename(file);
  for (let dot = name.indexOf(".", 1); dot >= 0; dot = name.indexOf(".", dot + 1)) {
    const found = _extensions[name.slice(dot)];
    if (found !== undefined) return found;
  }
  return _extensions[".js"] as Extension;
}

function createExtensions({ hooks, resolver: { files }, process }: Loader): ModuleClass["_extensions"] {
  function read(file: string): string {
    if (!hooks.hasSync) return textOf(files, file);
    const context = { conditions: CONDITIONS.require };
    const format = file.endsWith(".json") ? "json" : "commonjs";
    const readFile = (url: string) => ({ format, source: textOf(files, nameOfUrl(url)) });
    return sourceText(hooks.sync("load", urlOfName(file), context, readFile)) ?? "";
  }
  const extensions: Record<string, Extension> = {
    ".js": (module, file) => void module._compile(read(file), file),
    ".json"(module, file) {
      try {
        module.exports = JSON.parse(read(file));
      } catch (error) {
        (error as Error).message = `${file}: ${(error as Error).message}`;
        throw error;
      }
    },
    ".node": (module, file) => process.dlopen(module, file),
  };
  return Object.assign(Object.create(null) as object, extensions);
}

function requireOf({ process }: Loader, Module: ModuleClass, module: CommonModule): (id: string) => unknown {
  const require = (id: string): unknown => module.require(id);
  const resolve = (request: string, options?: ResolveOptions): string =>
    Module._resolveFilename(request, module, false, options);
  resolve.paths = (request: string): string[] | null => Module._resolveLookupPaths(request, module);
  require.resolve = resolve;
  require.main = (process as { readonly mainModule?: unknown }).mainModule;
  require.extensions = Module._extensions;
  require.cache = Module._cache;
  return require;
}

interface Source {
  readonly text: string;
  readonly file: string;
  readonly format: Format | undefined;
}

function evaluate(
  loader: Loader,
  Module: ModuleClass,
  module: CommonModule,
  { text, file, format }: Source,
): unknown {
  const { scope, resolver } = loader;
  // Source that a program passes to `_compile` for an unregistered module is CommonJS, whatever its
  // package.json says.
  const code = codeOf(
    resolver.files,
    file,
    text,
    format ?? (Module._cache[file] === module ? undefined : "commonjs"),
  );
  if (code.kind !== "script" && isEsModule(resolver.files, file, code)) {
    module.exports = loader.requireModule(file, code);
    return undefined;
  }
  loader.evaluating(code);
  const common = [module.exports, requireOf(loader, Module, module), module, file, dirname(file)];
  if (code.kind === "script")
    return scope.enter(code.body, loader.importAt(file, false)).apply(module.exports, common);
  return runTranspiled({
    shape: code.shape,
    body: scope.enter(code.body, loader.importAt(file, true))(...common),
    exports: module.exports as object,
    require: (specifier) => module.require(requirable(loader, specifier, file)),
    // tsx cannot emit decorator metadata, so a project that needs it must be built with tsc, which does not
    // hoist imports.
    hoistsImports: tsconfigOf(file).options.emitDecoratorMetadata !== true,
  });
}

/**
 * Resolves a transpiled `import`. If the package exports nothing for `require`, falls back to its `import`
 * export.
 */
function requirable(loader: Loader, specifier: string, from: string): string {
  if (specifier.startsWith("file:")) return pathOfUrl(specifier);
  try {
    if (!loader.isProvided(specifier)) loader.resolver.find(specifier, from, "require");
  } catch (error) {
    if (errorCode(error) === "ERR_PACKAGE_PATH_NOT_EXPORTED")
      return loader.resolver.find(specifier, from, "import") ?? specifier;
  }
  return specifier;
}
