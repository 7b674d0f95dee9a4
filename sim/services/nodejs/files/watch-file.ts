/** `fs.watchFile` and `fs.unwatchFile`, which poll by the machine's clock. */
import { EventEmitter } from "node:events";
import fs from "node:fs";
import { resolve } from "node:path/posix";
import { nextTurn, type ProgramInstance } from "../program-instance.ts";
import { Timeout } from "../time/timeout.ts";
import { optionsOf, pathOf } from "./arguments.ts";
import { missingStats, statsOf } from "./stats.ts";
import type { TreeWalk } from "./tree-walk.ts";

interface PollOptions {
  readonly interval?: number;
  readonly persistent?: boolean;
  readonly bigint?: boolean;
}

const INTERVAL_MS = 5007;
const COMPARED = ["ino", "size", "mode", "mtimeMs"] as const;

class StatWatcher extends EventEmitter {
  readonly #timer: Timeout;

  /** @param look null while there is no such file */
  constructor(instance: ProgramInstance, look: () => fs.Stats | null, options: PollOptions) {
    super();
    const { interval: delayMs = INTERVAL_MS, persistent = true } = options;
    const missing = missingStats(options);
    let last = look();
    // A file that comes back is compared with what it was before it went.
    let lastFound = last ?? missing;
    const callback = (): void => {
      const [now, before] = [look(), lastFound];
      if (COMPARED.every((field) => now?.[field] === last?.[field])) return;
      last = now;
      lastFound = now ?? before;
      this.emit("change", now ?? missing, before);
    };
    this.#timer = new Timeout(instance, 0, new Map(), { callback, delayMs, isRepeating: true });
    if (!persistent) this.unref();
    if (last === null) nextTurn(instance, () => this.emit("change", missing, missing));
  }

  stop(): void {
    this.#timer.close();
    process.nextTick(() => this.emit("stop"));
  }

  ref(): this {
    this.#timer.ref();
    return this;
  }

  unref(): this {
    this.#timer.unref();
    return this;
  }
}

export function createPolling(instance: ProgramInstance, walk: TreeWalk) {
  const watchers = new Map<string, StatWatcher>();
  return {
    watchFile(file: unknown, ...rest: readonly unknown[]): StatWatcher {
      const path = resolve(instance.folder, pathOf(file));
      const listener = rest.find((each) => typeof each === "function") as () => void;
      // Node says what is wrong, in its own words.
      if (listener === undefined) fs.watchFile(path, listener);
      const options = optionsOf<PollOptions>(rest[0]);
      const look = (): fs.Stats | null => {
        const place = walk.find(path);
        return typeof place === "string" || place.entry === null ? null : statsOf(place.entry, options);
      };
      const watcher = watchers.get(path) ?? new StatWatcher(instance, look, options);
      watchers.set(path, watcher);
      return watcher.on("change", listener);
    },
    unwatchFile(file: unknown, listener?: () => void): void {
      const path = resolve(instance.folder, pathOf(file));
      const watcher = watchers.get(path);
      if (typeof listener === "function") watcher?.off("change", listener);
      else watcher?.removeAllListeners("change");
      if (watcher?.listenerCount("change") !== 0) return;
      watcher.stop();
      watchers.delete(path);
    },
  };
}
