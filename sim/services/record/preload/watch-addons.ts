/**
 * Hooks the constructors of SQLite and Prisma's engine to see what they open, since native code bypasses
 * `node:fs` and `node:net`.
 */
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { type Peer, peerOfUrl } from "../../databases/live/peer.ts";
import type { EventLog } from "./event-log.ts";
import type { Hooks } from "./hooks.ts";
import type { UseFile } from "./watch-files.ts";
import type { SqliteConnection } from "./watch-states.ts";

/** The options that Prisma Client 4 to 6 passes to its `QueryEngine`. */
interface EngineOptions {
  readonly datamodel: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly datasourceOverrides?: Readonly<Record<string, string>>;
  readonly configDir?: string;
}

const DATASOURCE_URL = /^\s*datasource\s+\w+\s*\{[^}]*?^\s*url\s*=\s*(env\s*\(\s*)?"([^"]*)"/m;

function urlOf({ datamodel, env, datasourceOverrides = {} }: EngineOptions): string | undefined {
  const [, isVariable, text] = DATASOURCE_URL.exec(datamodel) ?? [];
  return Object.values(datasourceOverrides)[0] ?? (isVariable === undefined ? text : env[text ?? ""]);
}

/**
 * Loads `node:sqlite` with its warning suppressed, since the program may not use it. Returns undefined before
 * Node.js 22.13.
 */
function ownSqlite(): object | undefined {
  // oxlint-disable-next-line typescript/unbound-method -- It is only put back.
  const { emitWarning } = process;
  process.emitWarning = () => {};
  const sqlite = tryOr(() => createRequire(process.execPath)("node:sqlite") as object, undefined);
  process.emitWarning = emitWarning;
  return sqlite;
}

export function watchAddons(
  log: EventLog,
  hooks: Hooks,
  useFile: UseFile,
  opened: { readonly engine: (peer: Peer) => void; readonly sqlite: (connection: SqliteConnection) => void },
): void {
  function onConstruct(exports: unknown, name: string, look: (first: never) => void): void {
    const original: unknown = Reflect.get(Object(exports) as object, name);
    if (typeof original !== "function") return;
    const watched: typeof original = new Proxy(original, {
      construct(_, args: never[], target) {
        hooks.safely(() => look(args[0] as never));
        const made = Reflect.construct(original, args, target === watched ? original : target) as object;
        if (look === noteSqlite) opened.sqlite(made as SqliteConnection);
        return made;
      },
    });
    Reflect.set(exports as object, name, watched);
  }

  function noteSqlite(given: unknown): void {
    const name = typeof given === "string" ? given.replaceAll(/^file:|\?.*/g, "") : given;
    if (name === "" || name === ":memory:" || !(typeof name === "string" || name instanceof URL)) return;
    log.open();
    for (const ending of ["", "-wal", "-journal"])
      useFile(typeof name === "string" ? name + ending : new URL(name.href + ending), "write", true);
  }

  function noteEngine(options: EngineOptions): void {
    const url = urlOf(options) ?? "";
    const peer = peerOfUrl(url);
    if (peer !== undefined) opened.engine(peer);
    else if (url.startsWith("file:")) noteSqlite(resolve(options.configDir ?? "", url.slice("file:".length)));
  }

  hooks.after(process, "dlopen", ([module]) => {
    const { exports } = module as { readonly exports: object };
    // An addon that exports `Statement` is the binding of better-sqlite3 or sqlite3.
    if ("Statement" in exports) onConstruct(exports, "Database", noteSqlite);
    onConstruct(exports, "QueryEngine", noteEngine);
  });
  onConstruct(ownSqlite(), "DatabaseSync", noteSqlite);
}
