/**
 * `fs.watch` and `fs.promises.watch`. As with inotify, a watcher follows the file or folder itself, not its
 * path.
 */
import { AsyncResource } from "node:async_hooks";
import { EventEmitter, on } from "node:events";
import { basename, join } from "node:path/posix";
import { type Entry, type FileObserver, Folder } from "../../../engine/world/disks/file-tree.ts";
import { Hold } from "../../../engine/nodejs/hold.ts";
import { nextTurn, type ProgramInstance } from "../program-instance.ts";
import { optionsOf, pathOf } from "./arguments.ts";
import type { TreeWalk } from "./tree-walk.ts";

interface WatchOptions {
  readonly persistent?: boolean;
  readonly recursive?: boolean;
  readonly encoding?: BufferEncoding | "buffer";
  readonly signal?: AbortSignal;
}

type EventType = "change" | "rename";

class FSWatcher extends EventEmitter {
  readonly #hold: Hold;
  #stop: (() => void) | null;

  constructor(instance: ProgramInstance, walk: TreeWalk, path: string, options: WatchOptions) {
    super();
    const { persistent = true, recursive = false, encoding, signal } = options;
    const context = new AsyncResource("FSEVENTWRAP");
    /**
     * The file name of the last undelivered change event. Like inotify, we merge identical consecutive
     * events.
     */
    let unread: string | null = null;
    const notify = (type: EventType, name: string): void => {
      if (type === "change" && unread === name) return;
      unread = type === "change" ? name : null;
      const bytes = Buffer.from(name);
      const encoded = encoding === "buffer" ? bytes : bytes.toString(encoding ?? "utf8");
      nextTurn(instance, () => {
        unread = null;
        if (this.#stop !== null) context.runInAsyncScope(() => this.emit("change", type, encoded));
      });
    };
    this.#stop = walk.tree.observe(
      observerOf(walk.entryAt(path, "watch"), basename(path), recursive, notify),
    );
    instance.atEnd(this.#stop);
    this.#hold = new Hold(instance, "FSEventWrap");
    this.#hold.hasRef = persistent;
    this.#hold.begin();
    if (signal?.aborted === true) process.nextTick(() => this.close());
    else signal?.addEventListener("abort", () => this.close(), { once: true });
  }

  close(): void {
    if (this.#stop === null) return;
    this.#stop();
    this.#stop = null;
    this.#hold.end();
    process.nextTick(() => this.emit("close"));
  }

  ref(): this {
    this.#hold.hasRef = true;
    return this;
  }

  unref(): this {
    this.#hold.hasRef = false;
    return this;
  }
}

function observerOf(
  watched: Entry,
  ownName: string,
  isRecursive: boolean,
  notify: (type: EventType, name: string) => void,
): FileObserver {
  function pathTo(wanted: Entry, from: unknown = watched): string | null {
    if (!(from instanceof Folder)) return null;
    for (const [name, entry] of from.entries) {
      if (entry === wanted) return name;
      const below = isRecursive ? pathTo(wanted, entry) : null;
      if (below !== null) return join(name, below);
    }
    return null;
  }

  return {
    modified(entry) {
      const name = entry === watched ? ownName : pathTo(entry);
      // libuv reports every event on a folder as a rename.
      if (name !== null) notify(entry.kind === "file" ? "change" : "rename", name);
    },
    renaming(renamings) {
      for (const { folder, name } of renamings) {
        const above = folder === watched ? "" : isRecursive ? pathTo(folder) : null;
        if (above !== null) notify("rename", join(above, name));
        if (folder.entries.get(name) !== watched) continue;
        if (!renamings.some(({ entry }) => entry === watched)) {
          // The watched entry was deleted. inotify reports the link count change (files only), the inode's
          // deletion and the watch's removal.
          if (watched.kind === "file") notify("change", ownName);
          notify("rename", ownName);
        }
        notify("rename", ownName);
      }
    },
  };
}

export function createWatching(instance: ProgramInstance, walk: TreeWalk) {
  function watch(path: unknown, ...rest: readonly unknown[]): FSWatcher {
    const watcher = new FSWatcher(instance, walk, pathOf(path), optionsOf(rest[0]));
    const listener = rest.find((each) => typeof each === "function");
    return listener === undefined ? watcher : watcher.on("change", listener as () => void);
  }

  async function* changes(path: unknown, options?: WatchOptions): AsyncGenerator<object> {
    const watcher = watch(path, options);
    try {
      for await (const [eventType, filename] of on(watcher, "change", { signal: options?.signal })) {
        yield { eventType, filename };
      }
    } finally {
      watcher.close();
    }
  }

  return { watch, changes };
}
