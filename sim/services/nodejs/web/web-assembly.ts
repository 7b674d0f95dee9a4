import { createHash } from "node:crypto";
import { isArrayBuffer } from "node:util/types";
import { memoized } from "../../../engine/kernel/collections.ts";
import { changedModule } from "../changed-module.ts";

interface RealWebAssembly {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports?: object) => object;
}

const real = (globalThis as unknown as { readonly WebAssembly: RealWebAssembly }).WebAssembly;

/** Compiled modules, memoized for this thread by a hash of their bytes. */
const compiled = new Map<string, object>();

function compileNow(source: Uint8Array | ArrayBuffer): object {
  const bytes = isArrayBuffer(source) ? new Uint8Array(source) : source;
  const key = createHash("sha1").update(bytes).digest("base64");
  return memoized(compiled, key, () => new real.Module(bytes));
}

async function compileResponse(source: Response | Promise<Response>): Promise<object> {
  const response = await source;
  const refuse = (why: string): never => {
    throw Object.assign(new TypeError(`WebAssembly response ${why}`), { code: "ERR_WEBASSEMBLY_RESPONSE" });
  };
  const type = response.headers.get("content-type");
  if (type !== "application/wasm") refuse(`has unsupported MIME type '${type}'`);
  if (!response.ok) refuse(`has status code ${response.status}`);
  return compileNow(await response.arrayBuffer());
}

/**
 * These versions compile synchronously, because the real ones use other threads and finish at unpredictable
 * times.
 */
const parts = {
  compile: async (source: Uint8Array | ArrayBuffer) => compileNow(source),
  async instantiate(source: object, imports?: object) {
    if (source instanceof real.Module) return new real.Instance(source, imports);
    const module = compileNow(source as Uint8Array);
    return { module, instance: new real.Instance(module, imports) };
  },
  // The real streaming functions would reject a simulated program's own `Response` class.
  compileStreaming: compileResponse,
  async instantiateStreaming(source: Response | Promise<Response>, imports?: object) {
    const module = await compileResponse(source);
    return { module, instance: new real.Instance(module, imports) };
  },
};

export const createWebAssembly = (): object => changedModule(real, parts);
