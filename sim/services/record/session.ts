/**
 * Manages one recording session: injects the preload script, reads its events, and copies databases while the
 * processes wait.
 */
// oxlint-disable-next-line no-restricted-imports -- The preload is code, and no output.
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, watch, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { packageFile } from "../../engine/files/package-files.ts";
import { writeSourceWhole } from "../../engine/files/write-file.ts";
import { givenSecrets } from "../../engine/text/secrets.ts";
import { isAlive, SESSION, type SessionSettings } from "./events.ts";
import { keepFile, markOf } from "./keep-file.ts";
import { Processes } from "./processes.ts";
import { copyStore, measureStore, type StoreSize } from "./stores/copy-store.ts";
import { isStore, type Peer, storeKey } from "../databases/live/peer.ts";
import { copyExtension } from "./stores/store-machine.ts";
import { Capture } from "./tests/capture.ts";

/**
 * The size limit for one recorded database, since every test run has to load its copy and roll back writes in
 * it.
 */
export const STORE_BYTES_MAX = 256_000_000;
/**
 * A copy may be larger than the database limit, since it is text and the database's size is only an estimate.
 */
const COPY_BYTES_MAX = 2 * STORE_BYTES_MAX;

export interface Copy {
  readonly peer: Peer;
  /** The copy's file name in the session's state folder. */
  readonly file: string;
}

export interface User {
  /**
   * Asks the user for permission to copy a database. Returns the tables whose rows to omit, or the reason for
   * declining.
   */
  allow(peer: Peer, size: StoreSize): Promise<readonly string[] | { readonly refusal: string }>;
  tell(peer: Peer, problem: string): void;
}

export interface SessionOptions {
  readonly without?: readonly string[] | undefined;
  /**
   * Whether to record the command as tests or as a service. By default this is detected from its processes.
   */
  readonly as?: "tests" | "service" | undefined;
}

const PREFIX = "recording-";

export class Session {
  readonly folder: string;
  readonly processes = new Processes();
  readonly copies = new Map<string, Copy>();
  /** For each database that could not be copied, the reason, by `storeKey`. */
  readonly failures = new Map<string, string>();
  /** When the databases and files were copied. */
  begunMs: number | undefined;
  private readonly allowed = new Map<string, readonly string[]>();
  private readonly user: User;
  private watcher: ReturnType<typeof watch> | undefined;
  private wake: (() => void) | undefined;
  private hasNews = false;
  readonly capture = new Capture({
    allow: async (peer, signal) => {
      if (this.failures.size === 0)
        await this.attempt(peer, this.allowed, signal, () => this.ask(peer, signal));
      return this.allowed.get(storeKey(peer));
    },
    copy: (peer, signal) => {
      for (const [key, copy] of this.copies)
        if (copy.peer.protocol === peer.protocol && key !== storeKey(peer)) this.copies.delete(key);
      return this.attempt(peer, this.copies, signal, () => this.copy(peer, signal));
    },
  });

  /**
   * Creates the session's folder in `home`, the project's `.cache-sim` folder. `shell` holds the variables
   * that the command inherits.
   */
  constructor(home: string, shell: NodeJS.ProcessEnv, user: User, { without = [], as }: SessionOptions = {}) {
    [this.folder, this.user] = [join(home, PREFIX + process.pid), user];
    mkdirSync(home, { recursive: true, mode: 0o700 });
    // Write this atomically, since an empty `.gitignore` would expose earlier database copies to git.
    writeSourceWhole(join(home, ".gitignore"), "*\n");
    // Remove session folders that killed recordings left behind.
    for (const name of readdirSync(home).filter((each) => each.startsWith(PREFIX)))
      if (name === PREFIX + process.pid || !isAlive(Number(name.slice(PREFIX.length))))
        rmSync(join(home, name), { recursive: true, force: true });
    for (const name of ["", SESSION.events, SESSION.waits, SESSION.files, SESSION.state])
      mkdirSync(join(this.folder, name), { mode: 0o700 });
    writeFileSync(join(this.folder, SESSION.wake), "");
    const marks = Object.entries(shell).map(([name, value = ""]) => markOf(name, value));
    const settings: SessionSettings = {
      folder: this.folder,
      pid: process.pid,
      shell: marks,
      without,
      isService: as === "service",
    };
    if (as === "tests") mkdirSync(join(this.folder, SESSION.tests));
    const bundle = JSON.stringify(fileURLToPath(packageFile("dist/bundle/preload.cjs")));
    // Embed the settings in the preload file, because tools such as Turborepo pass on NODE_OPTIONS but no
    // other variables.
    const code = `try {\n  require(${bundle}).start(${JSON.stringify(settings)});\n} catch {}\n`;
    writeFileSync(join(this.folder, SESSION.preload), code, { mode: 0o600 });
  }

  /** Returns NODE_OPTIONS with the preload script added. @param given the user's own NODE_OPTIONS */
  nodeOptions(given = ""): string {
    return `--require ${JSON.stringify(join(this.folder, SESSION.preload))} ${given}`.trim();
  }

  get isDamaged(): boolean {
    return existsSync(join(this.folder, SESSION.damaged));
  }

  get runsTests(): boolean {
    return existsSync(join(this.folder, SESSION.tests));
  }

  /** Sleeps for `ms`, or until a test process blocks for the recorder, which it does before each request. */
  async pause(ms: number): Promise<void> {
    try {
      if (this.capture.requests.size > 0)
        this.watcher ??= watch(join(this.folder, SESSION.wake), { persistent: false }, () => {
          this.hasNews = true;
          this.wake?.();
        }).on("error", () => {});
    } catch {
      // If file watching fails, we fall back to polling, which is only slower.
    }
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.wake = () => (clearTimeout(timer), resolve());
      if (this.hasNews) setImmediate(this.wake);
    });
    this.hasNews = false;
  }

  read(): void {
    this.processes.read(join(this.folder, SESSION.events), Date.now());
  }

  /** Reads new events and handles them, by copying databases and unblocking the waiting processes. */
  async step(signal: AbortSignal): Promise<void> {
    const { all, waits } = this.processes;
    this.read();
    const waiting = waits.splice(0);
    if (this.runsTests) {
      if (waiting.length > 0) this.begin();
      for (const [seen, event] of this.processes.ofTests.splice(0))
        await this.capture.add(seen, event, signal);
      return this.failures.size > 0 ? this.release() : this.letGo(waiting);
    }
    const running = all.filter(({ endMs }) => endMs === undefined);
    // Wait until a process listens, since a migration that runs before the service may use other databases.
    if (!running.some(({ ports }) => ports.size > 0) && waiting.length === 0) return;
    const stores = running.flatMap(({ peers }) => peers.filter(isStore));
    for (const peer of stores) await this.attempt(peer, this.allowed, signal, () => this.ask(peer, signal));
    if (waiting.length === 0) return;
    this.begin();
    for (const peer of stores) await this.attempt(peer, this.copies, signal, () => this.copy(peer, signal));
    this.letGo(waiting);
  }

  private begin(): void {
    if (this.begunMs !== undefined) return;
    for (const { path, use } of this.processes.all.flatMap(({ files }) => files))
      if (use !== "read") keepFile(this.folder, path);
    mkdirSync(join(this.folder, SESSION.begun), { recursive: true });
  }

  private letGo(waiting: readonly string[]): void {
    if (waiting.length === 0 || !existsSync(join(this.folder, SESSION.waits))) return;
    this.begunMs ??= Date.now();
    // Signal with a folder rather than a file, since that needs no disk space for data.
    for (const name of waiting) mkdirSync(join(this.folder, SESSION.waits, name));
  }

  private async attempt<T>(
    peer: Peer,
    results: Map<string, T>,
    signal: AbortSignal,
    work: () => Promise<T>,
  ): Promise<void> {
    const key = storeKey(peer);
    if (results.has(key) || this.failures.has(key)) return;
    if (peer.password !== undefined) givenSecrets.add(peer.password);
    try {
      results.set(key, await work());
    } catch (error) {
      this.failures.set(key, signal.aborted ? "it was interrupted" : (error as Error).message);
      if (!signal.aborted) this.user.tell(peer, (error as Error).message);
    }
  }

  private async ask(peer: Peer, signal: AbortSignal): Promise<readonly string[]> {
    const answer = await this.user.allow(peer, await measureStore(peer, signal));
    if ("refusal" in answer) throw new Error(answer.refusal);
    return answer;
  }

  private async copy(peer: Peer, signal: AbortSignal): Promise<Copy> {
    const file = copyNameOf(peer, [...this.copies.values()]);
    const draft = join(this.folder, file);
    const without = this.allowed.get(storeKey(peer)) ?? [];
    const code = this.processes.all.flatMap((each) => [...each.code]);
    await copyStore(peer, draft, { without, code, bytesMax: COPY_BYTES_MAX, signal });
    renameSync(draft, join(this.folder, SESSION.state, file));
    return { peer, file };
  }

  get running(): number[] {
    return this.processes.all.flatMap(({ pid, endMs }) => (endMs === undefined && isAlive(pid) ? pid : []));
  }

  /** Unblocks all waiting processes, and stops them from waiting again. */
  release(): void {
    rmSync(join(this.folder, SESSION.waits), { recursive: true, force: true });
  }

  /**
   * Deletes the session folder. While processes are still running, the preload file is kept, since their
   * children will load it.
   */
  end(isRunning = this.running.length > 0): void {
    this.watcher?.close();
    try {
      const names = isRunning ? readdirSync(this.folder).filter((name) => name !== SESSION.preload) : [""];
      for (const name of names) rmSync(join(this.folder, name), { recursive: true, force: true });
    } catch {
      // Ignore errors: the next recording removes any leftovers.
    }
  }
}

/**
 * Names a copy by protocol rather than by database name, since it goes into the machine file and test
 * database names vary.
 */
export function copyNameOf(peer: Peer, earlier: readonly Copy[]): string {
  for (let count = 1; ; count++) {
    const name = `${peer.protocol}${count === 1 ? "" : `-${count}`}${copyExtension(peer)}`;
    if (!earlier.some(({ file }) => file === name)) return name;
  }
}
