/**
 * The extensions that PGlite ships, for schemas and for programs. Their files are unpacked when PostgreSQL
 * first looks for one, and a shared library is compiled when PostgreSQL loads it.
 *
 * A library cannot be unloaded, and restoring the snapshot would wipe the static data of one that a run has
 * loaded. So that data goes into memory that was set aside before the snapshot, and is put back there for
 * each run as it was just after loading. PostgreSQL's own heap is the same whether a run is the first to load
 * the library or not.
 */
import { createRequire } from "node:module";
import posix from "node:path/posix";
import { gunzipSync } from "node:zlib";
import { parseTar } from "nanotar";
import type { EmscriptenModule, Entry } from "./wasm-snapshot.ts";
import { inputExists, listInput, readInput } from "../../../nodejs/files/inputs.ts";
import { dirname, hostPath, join } from "../../../nodejs/host/paths.ts";

/** PGlite extensions that are published as separate packages. They are used if installed. */
const PACKAGES = ["@electric-sql/pglite-pgvector"];
/** The memory reserved for extensions' static data. It is enough for all libraries that PGlite ships. */
const RESERVED_BYTES = 4 * 2 ** 20;

type WasmFunction = (...values: number[]) => number;
type Functions = Record<string, WasmFunction>;

/** Node.js provides the `WebAssembly` global, but its type definitions do not declare it. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports: object) => { readonly exports: Functions };
};

interface EmscriptenOptions {
  readonly instantiateWasm: (
    imports: { readonly env: Functions },
    done: (instance: { readonly exports: Functions }, module: unknown) => void,
  ) => unknown;
}

export interface Libraries {
  /** A PGlite plugin that lets us intercept the loading of shared libraries. */
  readonly plugin: object;
  /**
   * Reserves memory for the libraries' static data. Call it just before the memory snapshot is taken.
   *
   * @returns a function to call after each restore of the snapshot
   */
  reserve(module: EmscriptenModule): () => void;
}

export function createLibraries(): Libraries {
  let calloc: WasmFunction;
  let reserved: { readonly module: EmscriptenModule; next: number; readonly end: number } | null = null;
  /**
   * Whether the next allocation is for a library's static data, which Emscripten allocates first when it
   * loads a library.
   */
  let isLoading = false;
  const images: { readonly start: number; readonly bytes: Uint8Array }[] = [];

  function allocate(count: number, size: number): number {
    if (!isLoading || reserved === null) return calloc(count, size);
    isLoading = false;
    const start = reserved.next;
    if (start + count * size > reserved.end) throw new Error("create this extension in the schema");
    reserved.next += count * size;
    return start;
  }

  function load(dlopen: WasmFunction, handle: number): number {
    if (reserved === null) return dlopen(handle);
    const start = reserved.next;
    isLoading = true;
    const result = dlopen(handle);
    isLoading = false;
    const { buffer } = reserved.module.wasmMemory;
    if (reserved.next > start)
      images.push({ start, bytes: new Uint8Array(buffer.slice(start, reserved.next)) });
    return result;
  }

  const instrument = (options: EmscriptenOptions): EmscriptenOptions => ({
    ...options,
    instantiateWasm(imports, done) {
      const dlopen = imports.env["_dlopen_js"] as WasmFunction;
      // Emscripten keeps the signature of a function in its property `sig`.
      imports.env["_dlopen_js"] = Object.assign((handle: number) => load(dlopen, handle), { sig: "pp" });
      return options.instantiateWasm(imports, ({ exports }, module) => {
        calloc = exports["calloc"] as WasmFunction;
        done({ exports: { ...exports, calloc: toWasmFunction(allocate) } }, module);
      });
    },
  });

  return {
    plugin: { setup: (_: unknown, options: EmscriptenOptions) => ({ emscriptenOpts: instrument(options) }) },
    reserve(module) {
      const next = calloc(RESERVED_BYTES, 1);
      reserved = { module, next, end: next + RESERVED_BYTES };
      return () => {
        for (const { start, bytes } of images) new Uint8Array(module.wasmMemory.buffer).set(bytes, start);
      };
    },
  };
}

/**
 * Wraps a function of type `(i32, i32) => i32` as a WebAssembly function, since Emscripten accepts only those
 * as exports.
 */
function toWasmFunction(f: WasmFunction): WasmFunction {
  // These bytes encode (module (import "e" "f" (func $f (param i32 i32) (result i32))) (export "f" (func
  // $f))).
  const bytes = Buffer.from("0061736d0100000001070160027f7f017f02070101650166000007050101660000", "hex");
  return new WebAssembly.Instance(new WebAssembly.Module(bytes), { e: { f } }).exports["f"] as WasmFunction;
}

/**
 * Installs all extension files lazily, when PostgreSQL lists the extension folder or looks up a missing file
 * in it.
 *
 * @param main the main file of the PGlite package
 */
export function offerExtensions({ FS, WASM_PREFIX }: EmscriptenModule, main: string): void {
  const folder = FS.lookupPath(`${WASM_PREFIX}/share/postgresql/extension`).node;
  const usual = folder.node_ops;
  let files: ReturnType<typeof unpack> | undefined;
  function install(): void {
    // Remove the hooks. Restoring the snapshot brings them back, and also removes the installed files.
    folder.node_ops = usual;
    for (const { name, data } of (files ??= unpack(main))) {
      FS.mkdirTree(posix.dirname(`${WASM_PREFIX}/${name}`));
      FS.writeFile(`${WASM_PREFIX}/${name}`, data, { canOwn: true });
    }
  }
  folder.node_ops = {
    ...usual,
    lookup(parent: Entry, name: string) {
      install();
      return FS.lookupNode(parent, name);
    },
    readdir(node: Entry) {
      install();
      return usual.readdir(node);
    },
  };
}

function unpack(main: string): { readonly name: string; readonly data: Uint8Array }[] {
  const searched = createRequire(hostPath(main)).resolve.paths(PACKAGES[0] as string) ?? [];
  const others = PACKAGES.flatMap(
    (name) =>
      searched.map((folder) => join(folder, name, "dist")).find((folder) => inputExists(folder)) ?? [],
  );
  return [dirname(main), ...others]
    .flatMap((folder) =>
      listInput(folder)
        .filter((name) => name.endsWith(".tar.gz"))
        .toSorted()
        .flatMap((name) => parseTar(new Uint8Array(gunzipSync(readInput(join(folder, name)))))),
    )
    .flatMap(({ name, type, data }) => (type === "file" && data !== undefined ? [{ name, data }] : []));
}
