/** Resolves, loads and links ES modules. Each start of a program has its own registry, keyed by URL. */
import { dirname, extname } from "node:path/posix";
import { codedError, errorCode, unknownBuiltIn } from "../coded-error.ts";
import type { ModuleClass } from "./common-modules.ts";
import { type HookContext, type Loaded, nameOfUrl, sourceText, urlOfName } from "./hooks.ts";
import type { Loader } from "./loader.ts";
import { codeOf, isEsModule, isProjectText, type LinkedCode, textOf } from "./module-code.ts";
import { createNamespace, ForeignRecord, type ModuleRecord, SourceRecord } from "./module-graph.ts";
import { CONDITIONS, isPath } from "./resolve/resolve.ts";
import { isTypeScript } from "./resolve/tsconfig.ts";
import type { Import, Patch } from "./module-access.ts";
import type { Request } from "./transform/es-module.ts";
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { memoized } from "../../../engine/kernel/collections.ts";

/** The importing module. When the entry point is loaded there is none, and `url` is undefined. */
interface Parent {
  readonly url: string | undefined;
  readonly file: string;
}

type Wanted = Pick<Request, "specifier" | "attributes">;

const parentAt = (url: string): Parent => ({
  url,
  file: url.startsWith("file:") ? nameOfUrl(url).replace(/\/$/, "/noop.js") : "/noop.js",
});

export class EsModules {
  private readonly loader: Loader;
  private readonly Module: ModuleClass;
  private readonly records = new Map<string, ModuleRecord>();
  private readonly required = new Map<ModuleRecord, object>();
  mainUrl: string | undefined;
  /** Returns the function that alters the exports of the ES module at `file`, if there is one. */
  patchFor: ((file: string) => Patch | undefined) | undefined;

  constructor(loader: Loader, Module: ModuleClass) {
    this.loader = loader;
    this.Module = Module;
  }

  runMain(file: string): Promise<object> {
    return this.import({ specifier: urlOfName(file), attributes: {} }, { url: undefined, file });
  }

  /** Creates the `import()` function for the module whose path or URL is `name`. */
  importAt(name: string, hasMeta = false): Import {
    const load: Import = async (specifier, options) => {
      // As in Node, the importer's synchronous code finishes before loading starts.
      await Promise.resolve();
      return this.import(
        { specifier: String(specifier), attributes: options?.with ?? {} },
        parentAt(urlOfName(name)),
      );
    };
    let meta: object | undefined;
    return hasMeta
      ? Object.defineProperty(load, "meta", { get: () => (meta ??= this.metaOf(urlOfName(name))) })
      : load;
  }

  require(file: string, code: LinkedCode): unknown {
    const url = urlOfName(file);
    const record = memoized(this.records, url, () => this.instantiate(url, file, code));
    this.link(record);
    if (graphOf(record, () => true).some(({ shape }) => shape.isAsync)) {
      throw codedError(
        "ERR_REQUIRE_ASYNC_MODULE",
        `require() cannot be used on an ESM graph with top-level await. Use import() instead: ${file}`,
      );
    }
    void record.evaluate();
    const names = record.names();
    if (names.includes("module.exports")) return record.binding("module.exports")?.();
    if (!names.includes("default") || names.includes("__esModule")) return record.namespace();
    return memoized(this.required, record, () =>
      createNamespace([...names, "__esModule"], (name) =>
        name === "__esModule" ? () => true : record.binding(name),
      ),
    );
  }

  syncBuiltIns(): void {
    for (const [url, record] of this.records)
      if (url.startsWith("node:") && record instanceof ForeignRecord) record.refresh();
  }

  private async import(wanted: Wanted, parent: Parent): Promise<object> {
    const record = this.loader.hooks.hasAsync
      ? await this.fetchGraph(wanted, parent)
      : this.fetch(wanted, parent);
    // Modules with top-level await are async generators, which need one microtask to reach their first
    // `yield`.
    if (this.link(record).some(({ shape }) => shape.isAsync)) await Promise.resolve();
    const pending = record.evaluate();
    if (pending !== undefined) await pending;
    return record.namespace();
  }

  /** Loads and links all modules that `root` imports. Returns the modules that were not linked before. */
  private link(root: ModuleRecord): readonly SourceRecord[] {
    const fresh = graphOf(root, (record) => {
      record.dependencies ??= record.shape.requests.map((request, index) => {
        try {
          return this.fetch(request, record);
        } catch (error) {
          throw record.blame(error, index);
        }
      });
      return !record.isLinked;
    });
    for (const record of fresh) record.link();
    for (const record of fresh) record.isLinked = true;
    return fresh;
  }

  private fetch(wanted: Wanted, parent: Parent): ModuleRecord {
    const { hooks } = this.loader;
    if (!hooks.hasSync) {
      const url = this.resolve(wanted.specifier, parent);
      return this.records.get(url) ?? this.add(url, this.load(url));
    }
    const context = this.contextOf(wanted, parent);
    const { url, format } = hooks.sync("resolve", wanted.specifier, context, this.resolveLast);
    return this.records.get(url) ?? this.add(url, hooks.sync("load", url, { ...context, format }, this.load));
  }

  private async fetchGraph(
    wanted: Wanted,
    parent: Parent,
    seen = new Set<ModuleRecord>(),
  ): Promise<ModuleRecord> {
    const { hooks } = this.loader;
    const context = this.contextOf(wanted, parent);
    const { url, format } = await hooks.async("resolve", wanted.specifier, context, this.resolveLast);
    const record =
      this.records.get(url) ??
      this.add(url, await hooks.async("load", url, { ...context, format }, this.load));
    if (record instanceof ForeignRecord || record.isLinked || seen.has(record)) return record;
    seen.add(record);
    const dependencies: ModuleRecord[] = [];
    for (const request of record.shape.requests)
      dependencies.push(await this.fetchGraph(request, record, seen));
    record.dependencies ??= dependencies;
    return record;
  }

  private contextOf({ attributes }: Wanted, { url }: Parent): HookContext {
    return {
      parentURL: url,
      importAttributes: { ...attributes },
      conditions: [...CONDITIONS.import, ...this.loader.resolver.conditions],
    };
  }

  private readonly resolveLast = (
    specifier: string,
    { parentURL = "file:///" }: HookContext,
  ): { url: string; format?: string } => {
    const url = this.resolve(specifier, parentAt(parentURL));
    // If loading fails, leave the format undefined, since a load hook may be able to handle the file.
    return tryOr(() => ({ url, format: this.load(url).format }), { url });
  };

  private resolve(specifier: string, { file }: Parent): string {
    const { loader } = this;
    if (loader.isProvided(specifier)) return urlOfName(specifier);
    const isFileUrl = specifier.startsWith("file:") || (isPath(specifier) && /[%?#]/.test(specifier));
    if (!isFileUrl && /^[a-z][\w+.-]*:/i.test(specifier)) return specifier;
    const url = isFileUrl ? new URL(specifier, urlOfName(file)) : null;
    const found = loader.resolver.find(
      url === null ? specifier : nameOfUrl(url.href),
      file.startsWith("/") ? file : "/noop.js",
      "import",
    );
    if (found !== null) return url === null ? urlOfName(found) : urlOfName(found) + url.search + url.hash;
    if (url === null && !isPath(specifier))
      throw codedError("ERR_MODULE_NOT_FOUND", `Cannot find package '${specifier}' imported from ${file}`);
    const { href } = new URL(specifier, urlOfName(file));
    throw Object.assign(
      codedError("ERR_MODULE_NOT_FOUND", `Cannot find module '${nameOfUrl(href)}' imported from ${file}`),
      { url: href },
    );
  }

  private readonly load = (url: string, context?: HookContext): Loaded => {
    const { files } = this.loader.resolver;
    if (this.loader.isProvided(url)) return { format: "builtin", source: null };
    if (url.startsWith("node:")) throw unknownBuiltIn(url);
    if (url.startsWith("data:")) return loadData(url);
    if (!url.startsWith("file:"))
      throw codedError(
        "ERR_UNSUPPORTED_ESM_URL_SCHEME",
        `Only file, data and node URLs can be imported, not ${url}`,
      );
    const file = nameOfUrl(url);
    const extension = extname(file);
    if (extension === ".json") return { format: "json", source: textOf(files, file) };
    if (extension === ".node") return { format: "commonjs", source: null };
    if (!/^(?:\.[cm]?[jt]sx?)?$/.test(extension)) {
      if (context?.format !== undefined) return { format: context.format, source: textOf(files, file) };
      throw codedError("ERR_UNKNOWN_FILE_EXTENSION", `Unknown file extension "${extension}" for ${file}`);
    }
    const source = textOf(files, file);
    return isEsModule(files, file, codeOf(files, file, source))
      ? { format: "module", source }
      : { format: "commonjs", source: null };
  };

  private add(url: string, loaded: Loaded): ModuleRecord {
    // Another import may have loaded the module while a loader hook was being awaited.
    return memoized(this.records, url, () => this.recordOf(url, loaded));
  }

  private recordOf(url: string, loaded: Loaded): ModuleRecord {
    const { loader, Module } = this;
    const { files } = loader.resolver;
    const [file, text, { format }] = [nameOfUrl(url), sourceText(loaded), loaded];
    const isOriginal = text === null || isProjectText(file, text);
    if (format === "builtin") return new ForeignRecord("commonjs", () => loader.provided(url));
    if (format === "json")
      return new ForeignRecord("json", (): unknown => (isOriginal ? Module._load(file) : JSON.parse(text)));
    if (format === "module") {
      const own = isOriginal ? codeOf(files, file) : null;
      const code =
        own !== null && own.kind !== "script"
          ? own
          : codeOf(files, url.includes("?") && !isTypeScript(file) ? url : file, text ?? "", "module");
      return this.instantiate(url, file, code as LinkedCode);
    }
    if (format !== "commonjs")
      throw codedError("ERR_UNKNOWN_MODULE_FORMAT", `Unknown module format: ${format} for URL ${url}`);
    const isTranspiled = isTypeScript(file) && codeOf(files, file, text ?? undefined).kind === "transpiled";
    return new ForeignRecord(isTranspiled ? "transpiled" : "commonjs", () => {
      if (isOriginal) return url === this.mainUrl ? Module._load(file, null, true) : Module._load(file);
      const module = Object.assign(new Module(file), { filename: file });
      module._compile(text, file, "commonjs");
      return module.exports;
    });
  }

  private instantiate(url: string, file: string, code: LinkedCode): SourceRecord {
    const common =
      code.kind === "module"
        ? []
        : [undefined, this.Module.createRequire(file), undefined, file, dirname(file)];
    const body = this.loader.scope.enter(code.body, this.importAt(url, true))(...common);
    const record = new SourceRecord({ url, file, shape: code.shape }, body, () =>
      this.loader.evaluating(code),
    );
    const patch = this.patchFor?.(file);
    if (patch !== undefined) record.patch(patch);
    return record;
  }

  private metaOf(url: string): object {
    const parent = parentAt(url);
    const resolve = (specifier: string): string => {
      const context = this.contextOf({ specifier, attributes: {} }, parent);
      const last = (name: string) => ({
        url: isPath(name) ? new URL(name, url).href : this.resolve(name, parent),
      });
      try {
        return this.loader.hooks.sync("resolve", specifier, context, last).url;
      } catch (error) {
        if (errorCode(error) === "ERR_MODULE_NOT_FOUND" && specifier.startsWith("file:")) return specifier;
        throw error;
      }
    };
    return Object.assign(Object.create(null) as object, {
      ...(url.startsWith("file:") && { dirname: dirname(parent.file), filename: parent.file }),
      // Older Node versions have no `import.meta.main`.
      ...("main" in import.meta && { main: url === this.mainUrl }),
      resolve,
      url,
      ...this.loader.meta(),
    });
  }
}

/** Returns the ES modules reachable from `root`, skipping any module for which `enters` returns false. */
function graphOf(root: ModuleRecord, enters: (record: SourceRecord) => boolean): SourceRecord[] {
  const found: SourceRecord[] = [];
  const reached = new Set([root]);
  for (const record of reached) {
    if (record instanceof ForeignRecord || !enters(record)) continue;
    found.push(record);
    for (const other of record.dependencies ?? []) reached.add(other);
  }
  return found;
}

function loadData(url: string): Loaded {
  const comma = url.indexOf(",");
  const [type = "", ...parameters] = url.slice("data:".length, comma).split(";");
  const body = decodeURIComponent(url.slice(comma + 1));
  const format = type.endsWith("/javascript") ? "module" : type === "application/json" ? "json" : type;
  return { format, source: parameters.includes("base64") ? Buffer.from(body, "base64") : body };
}
