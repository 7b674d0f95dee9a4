/**
 * Compares the simulated modules with those of the Node.js that runs the test. CI also runs it on the newest.
 */
import { spawnSync } from "node:child_process";
import { EventEmitter } from "node:events";
import fs from "node:fs";
import { builtinModules, createRequire } from "node:module";
import { join } from "node:path";
import { expect, test } from "vitest";
import { loadProgram, type Program } from "../../../sim/services/nodejs/program/program.ts";
import { writeProject } from "../../support/project.ts";
import { printedBy } from "../support/printed-by.ts";

type Members = Record<PropertyKey, unknown>;

const real = createRequire(import.meta.url) as (name: string) => Members;

/** They only compute, or work on what the program gives them. */
const HARMLESS_MODULES =
  /^(?:_|assert|buffer|constants|events|path|punycode|querystring|readline|stream|string_decoder|sys|tty|url|util\/types)/;
/** Loading them for real has effects. They are refused as a whole, or with each function. */
const REFUSED_MODULES = /^(?:domain|repl|trace_events|wasi|node:(?!sqlite))/;

/**
 * Node's own functions that programs get. They compute, or lead to sockets and timers that are simulated
 * below them.
 */
const PASSED_THROUGH: Readonly<Record<string, string>> = {
  async_hooks: "executionAsyncId triggerAsyncId executionAsyncResource AsyncResource",
  console: "Console",
  crypto: `checkPrimeSync create(Cipheriv|Decipheriv|Hash|Hmac|Mac|PrivateKey|PublicKey|SecretKey|Verify|Cipher|Decipher) diffieHellman
    get(Ciphers|CipherInfo|Curves|Hashes|Macs|Fips) hkdfSync parsePKCS12 (private|public)(De|En)crypt (en|de)capsulate setEngine setFips
    timingSafeEqual hash Certificate (Cipher|Decipher)(iv)? DiffieHellman(Group)? ECDH Hash Hmac KeyObject Sign Verify X509Certificate
    secureHeapUsed`,
  diagnostics_channel: "boundedChannel Channel BoundedChannel",
  fs: "Dirent Stats",
  http: `Agent ClientRequest (Incoming|Outgoing)Message Server ServerResponse createServer get request (isValid|validate)Header(Name|Value)
    setMaxIdleHTTPParsers websocket(Mask|Unmask) CloseEvent MessageEvent`,
  http2:
    "createServer get(Default|Packed|Unpacked)Settings performServerHandshake Http2Server(Request|Response)",
  https: "Agent Server createServer get request",
  module: "isBuiltin findPackageJSON stripTypeScriptTypes findSourceMap SourceMap getSourceMapsSupport",
  // The `autoSelectFamily` defaults are saved and restored for each program, which isolation.test.ts checks.
  net: `BlockList SocketAddress connect createConnection createServer isIP(v4|v6)? Server Socket Stream
    [gs]etDefaultAutoSelectFamily(AttemptTimeout)?`,
  os: "endianness",
  perf_hooks: "Performance(Entry|Mark|Measure|ObserverEntryList|ResourceTiming)? (create|import)Histogram",
  tls: `get(Ciphers|CertificateCompressionAlgorithms|CACertificates) convertALPNProtocols checkServerIdentity SecureContext TLSSocket Server
    createServer createSecurePair`,
  util: `is[A-Z]\\w+ callbackify convertProcessSignalToExitCode debug debuglog format(WithOptions)? styleText getCallSites? inherits inspect
    getSystemError(Map|Name|Message) markPromiseAsHandled promisify stripVTControlCharacters toUSVString transferableAbort(Signal|Controller)
    aborted parseEnv Text(De|En)coder MIME(Type|Params) diff setTraceSigInt log`,
  v8: `cachedDataVersionTag setFlagsFromString (Default)?(Serializer|Deserializer) (de)?serialize (take|stop)Coverage GCProfiler
    setHeap(Snapshot|Profile)NearHeapLimit isStringOneByteRepresentation`,
  timers: "enroll",
  vm: "runInContext isContext",
  worker_threads: "MessagePort markAsUncloneable markAsUntransferable isMarkedAsUntransferable",
  zlib: `crc32c? (create)?((De|In)flate(Raw)?|Gzip|Gunzip|Unzip|(Brotli|Zstd)(Compress|Decompress)) Zip(Entry|Buffer) createZipArchive(Sync)?
    ((de|in)flate(Raw)?|gzip|gunzip|unzip|(brotli|zstd)(Compress|Decompress))(Sync)? [gs]etMaxZipContentSize`,
};
/** Undocumented, or long deprecated. */
const MISSING = new Set([
  "process.assert",
  "FileHandle.getAsyncId",
  "Dir.processReadResult",
  "Dir.readSyncRecursive",
]);

/** Its public functions, also those that it inherits. */
function functionsOf(owner: object | null): PropertyKey[] {
  if (owner === null || [Object, Function].some(({ prototype }) => owner === prototype)) return [];
  const own = Reflect.ownKeys(owner).filter((key) => {
    const { value, get, enumerable } = Object.getOwnPropertyDescriptor(owner, key) as Members;
    const isPublic =
      typeof key === "string"
        ? !/^(?:_|constructor$)/.test(key) && !Object.hasOwn(EventEmitter.prototype, key)
        : String(key).includes("Symbol.");
    // Modules load some of their classes and functions at the first use.
    const isLazy =
      get !== undefined && enumerable === true && !Object.hasOwn(owner, "constructor") && key !== "fips";
    return isPublic && typeof (isLazy ? Reflect.get(owner, key) : value) === "function";
  });
  return [...own, ...functionsOf(Object.getPrototypeOf(owner) as object | null)];
}

function gapsOf(name: string, original: Members, own: Members): string[] {
  const passed = new RegExp(`^(?:${(PASSED_THROUGH[name] ?? "").split(/\s+/).join("|")})$`);
  return Reflect.ownKeys(original).flatMap((key) => {
    const label = `${name}.${String(key)}`;
    if (own[key] === undefined) return MISSING.has(label) ? [] : `${label} is missing`;
    if (own[key] === original[key]) return passed.test(String(key)) ? [] : `${label} is the real one`;
    if (!/^[A-Z]/.test(String(key))) return [];
    const [theirs = null, ours = {}] = [original, own].map(
      (each) => (each[key] as { prototype?: object }).prototype,
    );
    return functionsOf(theirs).flatMap((method) =>
      method in ours ? [] : `${label}#${String(method)} is missing`,
    );
  });
}

test("every Node.js built-in function is simulated, explicitly unsupported, or listed as harmless", async () => {
  const folder = writeProject({ "main.cjs": "" });
  const file = join(folder, "main.cjs");
  const names = builtinModules.filter((name) => !HARMLESS_MODULES.test(name) && !REFUSED_MODULES.test(name));
  async function partsOf(load: (name: string) => object): Promise<Record<string, Members>> {
    const files = load("fs") as typeof fs;
    const { setTimeout, clearTimeout } = load("timers") as typeof globalThis;
    const [FileHandle, Dir, Timeout] = [
      await files.promises.open(file),
      files.opendirSync(folder),
      setTimeout(() => {}),
    ];
    clearTimeout(Timeout);
    await Promise.all([FileHandle.close(), Dir.close()]);
    return {
      ...Object.fromEntries(names.map((name) => [name, load(name)])),
      FileHandle,
      Dir,
      Timeout,
    } as never;
  }
  const originals = Object.entries(await partsOf(real)).map(
    ([name, part]) => [name, Object.fromEntries(functionsOf(part).map((key) => [key, part[key]]))] as const,
  );
  let gaps: string[] | undefined;
  const start: Program["start"] = async (modules) => {
    const own = await partsOf(modules.builtIn);
    gaps = originals.flatMap(([name, part]) => gapsOf(name, part, own[name] as Members));
    return {};
  };
  expect(await printedBy({ app: { ...(await loadProgram(file)), start } })).toBe("");
  expect(gaps).toEqual([]);
});

const printedIn = async (folder: string): Promise<string> =>
  printedBy({ app: await loadProgram(join(folder, "main.cjs")) });

test.runIf("globSync" in fs)(
  "fs.glob matches real Node.js, for project files and files written during the run",
  async () => {
    const folder = writeProject({
      "a/one.js": "",
      "a/.hidden.js": "",
      "a/b/two.ts": "",
      "a/gone.js": "",
      "main.cjs": `const fs = require("fs"), { pathToFileURL } = require("url");
      process.chdir(__dirname);
      fs.writeFileSync("a/b/new.js", "");
      fs.rmSync("a/gone.js");
      const show = (all) => console.log(all.map((each) => each.name ? [each.parentPath, each.name, each.isFile()].join() : each).sort());
      (async () => {
        for (const args of [
          ["a/**/*.{js,ts}"], [__dirname + "/a/*"], [["a/.*", "none/*", "a/b/../one.js"]], ["**", { cwd: "a", withFileTypes: true }],
          ["**/*.js", { exclude: ["a/b/**"] }], ["**", { cwd: pathToFileURL("a"), exclude: (path) => path === "b" }],
        ]) {
          show(fs.globSync(...args));
          show(await Array.fromAsync(fs.promises.glob(...args)));
          show(await require("util").promisify(fs.glob)(...args));
        }
        for (const args of [[1], [[1]], ["*", null], ["*", { exclude: 1 }]])
          try { fs.globSync(...args); } catch ({ name, code }) { console.log(name, code); }
      })();`,
    });
    const printed = await printedIn(folder);
    expect(printed).toContain("[ 'a/b/new.js', 'a/b/two.ts', 'a/one.js' ]");
    expect(printed).toBe(
      spawnSync(process.execPath, [join(folder, "main.cjs")], { encoding: "utf8", env: {} }).stdout,
    );
  },
);

test.runIf("mkdtempDisposableSync" in fs)(
  "disposing a mkdtempDisposable folder removes it and its files",
  async () => {
    const main = `const fs = require("fs");
    fs.promises.mkdtempDisposable(__dirname + "/a").then(async (one) => {
      const other = fs.mkdtempDisposableSync(__dirname + "/b");
      for (const { path } of [one, other]) fs.writeFileSync(path + "/file", "");
      await one[Symbol.asyncDispose]();
      other[Symbol.dispose]();
      console.log(fs.readdirSync(__dirname));
    });`;
    expect(await printedIn(writeProject({ "main.cjs": main }))).toBe("[ 'main.cjs' ]\n");
  },
);

test.runIf("randomUUIDv7" in real("crypto"))(
  "randomUUIDv7 uses the virtual clock and is repeatable",
  async () => {
    const main = `const id = require("crypto").randomUUIDv7();
    console.log(id, Date.now() - parseInt(id.replace("-", "").slice(0, 12), 16));`;
    const folder = writeProject({ "main.cjs": main });
    const printed = await printedIn(folder);
    expect(printed).toMatch(/^\w{8}-\w{4}-7\w{3}-[89ab]\w{3}-\w{12} 0\n$/);
    expect(await printedIn(folder)).toBe(printed);
  },
);

test("a hard link is a second name of a file, as in Node.js", async () => {
  const main = `const fs = require("fs");
    process.chdir(__dirname);
    fs.writeFileSync("a", "1");
    fs.promises.link("a", "b").then(() => {
      fs.appendFileSync("a", "2");
      fs.unlinkSync("a");
      console.log(fs.readFileSync("b", "utf8"), fs.readdirSync("."));
      for (const args of [["b", "main.cjs"], ["a", "c"], ["b", "none/c"], ["b", "c/"], [".", "c"], ["b"]])
        try { fs.linkSync(...args); } catch ({ message }) { console.log(message); }
    });`;
  const folder = writeProject({ "main.cjs": main });
  const printed = await printedIn(folder);
  expect(printed).toContain("12 [ 'b', 'main.cjs' ]");
  expect(printed).toBe(
    spawnSync(process.execPath, [join(folder, "main.cjs")], { encoding: "utf8", env: {} }).stdout,
  );
});

test.runIf("finalization" in process)(
  "process.finalization calls the callbacks that are still registered when the program ends",
  async () => {
    const main = `const { register, registerBeforeExit, unregister } = process.finalization;
    const print = ({ name }, event) => console.log(name, event);
    const objects = (globalThis.objects = ["a", "b", "c"].map((name) => ({ name })));
    register(objects[0], print);
    process.on("exit", () => console.log("listener"));
    for (const each of objects.slice(1)) register(each, print), registerBeforeExit(each, print);
    unregister(objects[1]);
    try { register(1, print); } catch ({ name }) { console.log(name); }`;
    const folder = writeProject({ "main.cjs": main });
    const expected = "TypeError\nc beforeExit\na exit\nc exit\nlistener\n";
    expect(await printedIn(folder)).toBe(expected);
    expect(
      spawnSync(process.execPath, [join(folder, "main.cjs")], { encoding: "utf8", env: {} }).stdout,
    ).toBe(expected);
  },
);

test.runIf("ZipFile" in real("zlib"))("a static method of a refused class ends the program", async () => {
  const main = `try { require("zlib").ZipFile.openSync(__filename); } catch {}`;
  expect(await printedIn(writeProject({ "main.cjs": main }))).toContain(
    "zlib.ZipFile.openSync cannot be simulated",
  );
});
