/** One run of a recorded command: gives it the preload, follows its events, and copies the stored state while it waits. */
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
import { isStore, type Peer, storeKey } from "./stores/peer.ts";
import { copyExtension } from "./stores/store-machine.ts";
import { Capture } from "./tests/capture.ts";

/** Of one store. Each search loads it, and undoes writes in it. */
export const STORE_BYTES_MAX = 256_000_000;
/** A copy is text, and the size of a store is an estimate. */
const COPY_BYTES_MAX = 2 * STORE_BYTES_MAX;

export interface Copy {
  readonly peer: Peer;
  /** Its name in the folder of the state. */
  readonly file: string;
}

export interface User {
  /** @returns the tables whose rows are left out, or why there may be no copy */
  allow(peer: Peer, size: StoreSize): Promise<readonly string[] | { readonly refusal: string }>;
  tell(peer: Peer, problem: string): void;
}

export interface SessionOptions {
  readonly without?: readonly string[] | undefined;
  /** By default, the command's processes show what it is. */
  readonly as?: "tests" | "service" | undefined;
}

const PREFIX = "recording-";

export class Session {
  readonly folder: string;
  readonly processes = new Processes();
  readonly copies = new Map<string, Copy>();
  /** By the key of a store: why it has no copy. */
  readonly failures = new Map<string, string>();
  /** When the stored state was copied. */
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

  /** @param home the project's `.cache-sim` @param shell the variables that the command inherits */
  constructor(home: string, shell: NodeJS.ProcessEnv, user: User, { without = [], as }: SessionOptions = {}) {
    [this.folder, this.user] = [join(home, PREFIX + process.pid), user];
    mkdirSync(home, { recursive: true, mode: 0o700 });
    // An empty one would give the earlier copies to git.
    writeSourceWhole(join(home, ".gitignore"), "*\n");
    // What a killed command has left.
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
    // Each process has this file's name in its NODE_OPTIONS, which is all that tools such as Turborepo pass on.
    const code = `try {\n  require(${bundle}).start(${JSON.stringify(settings)});\n} catch {}\n`;
    writeFileSync(join(this.folder, SESSION.preload), code, { mode: 0o600 });
  }

  /** @param given those of the user */
  nodeOptions(given = ""): string {
    return `--require ${JSON.stringify(join(this.folder, SESSION.preload))} ${given}`.trim();
  }

  /** Whether a process could not write all its events. */
  get isDamaged(): boolean {
    return existsSync(join(this.folder, SESSION.damaged));
  }

  get runsTests(): boolean {
    return existsSync(join(this.folder, SESSION.tests));
  }

  /** Waits so long, or until a test's process waits for the next step, as it does before each request. */
  async pause(ms: number): Promise<void> {
    try {
      if (this.capture.requests.size > 0)
        this.watcher ??= watch(join(this.folder, SESSION.wake), { persistent: false }, () => {
          this.hasNews = true;
          this.wake?.();
        }).on("error", () => {});
    } catch {
      // Polling is only slower.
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

  /** Reads new events, and does what they call for. */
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
    // A migration that runs before the service may use other stores.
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
    // A folder needs no room for data.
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

  /** The ids of the processes that have not ended. */
  get running(): number[] {
    return this.processes.all.flatMap(({ pid, endMs }) => (endMs === undefined && isAlive(pid) ? pid : []));
  }

  /** No process waits any more. */
  release(): void {
    rmSync(join(this.folder, SESSION.waits), { recursive: true, force: true });
  }

  /** A process that starts later needs the preload's file, so that stays while one may. */
  end(isRunning = this.running.length > 0): void {
    this.watcher?.close();
    try {
      const names = isRunning ? readdirSync(this.folder).filter((name) => name !== SESSION.preload) : [""];
      for (const name of names) rmSync(join(this.folder, name), { recursive: true, force: true });
    } catch {
      // The next recording removes what is left.
    }
  }
}

/** The machine file has it, so it is the same for a test database with another name. */
export function copyNameOf(peer: Peer, earlier: readonly Copy[]): string {
  for (let count = 1; ; count++) {
    const name = `${peer.protocol}${count === 1 ? "" : `-${count}`}${copyExtension(peer)}`;
    if (!earlier.some(({ file }) => file === name)) return name;
  }
}
