/** Finds the file changes that a crash has undone, and the source lines that made them. */
import type { CallMoment, LostWrite } from "../../engine/contract/call.ts";
import { type Entry, type FileTree, GONE, type Renaming } from "../../engine/world/disks/file-tree.ts";
import { StoredFile } from "../../engine/world/disks/stored-file.ts";
import { operationOf, type Origin } from "./live-call.ts";
import { commandFolder, isAbsolute, relative } from "../nodejs/host/paths.ts";

interface Change {
  readonly origin: Origin;
  readonly at: CallMoment;
}

interface Write extends Change {
  /** The file's length after the write. */
  readonly length: number;
}

interface NameChange extends Change, Renaming {
  readonly what: "rename" | "removal";
}

/** Limits the tracked changes, because a program may append to a log file for the whole run. */
const CHANGES_MAX = 1000;

export class LostWrites {
  private readonly lost: (Omit<LostWrite, "operation" | "source" | "writtenAt"> & Change)[] = [];
  private readonly watched = new Set<FileTree>();
  private readonly here: () => Change;

  /** @param here returns the origin of the running code and the current time */
  constructor(here: () => Change) {
    this.here = here;
  }

  watch(machine: string, tree: FileTree): void {
    if (this.watched.has(tree)) return;
    this.watched.add(tree);
    const writes = new Map<StoredFile, Write[]>();
    const names: NameChange[] = [];
    tree.observe({
      modified() {},
      written: (file) => {
        const unsynced = writes.get(file) ?? [];
        writes.set(file, unsynced);
        if (unsynced.push({ ...this.here(), length: file.length }) > CHANGES_MAX) unsynced.shift();
      },
      synced: (file) =>
        void writes.set(file, writes.get(file)?.filter(({ length }) => length > file.safeLength) ?? []),
      renaming: (renamings) => {
        const target = renamings.find(({ entry }) => isThere(entry));
        // File creation is not tracked, because the loss of a new file is reported through its writes.
        if (target !== undefined && renamings.length === 1) return;
        const what = target === undefined ? "removal" : "rename";
        names.push({ ...(target ?? (renamings[0] as Renaming)), ...this.here(), what });
        if (names.length > CHANGES_MAX) names.shift();
      },
      crashing: () => {
        const paths = new Map(pathsIn(tree.root, ""));
        const lostAt = this.here().at;
        const note = (what: LostWrite["what"], path: string, { origin, at }: Change): void =>
          void this.lost.push({ machine, what, file: fromHere(path), origin, at, lostAt });
        const contents = [...writes].flatMap(([file, unsynced]) =>
          paths.has(file) && file.isUnsafe ? [{ file, unsynced, bytes: file.read(0, file.length) }] : [],
        );
        const holds = ({ folder, name, entry }: Renaming): boolean =>
          (folder.entries.get(name) ?? null) === entry;
        const standing = names.splice(0).filter((each) => paths.has(each.folder) && holds(each));
        writes.clear();
        return () => {
          const left = new Map(pathsIn(tree.root, ""));
          for (const each of standing)
            if (!holds(each)) note(each.what, `${paths.get(each.folder)}/${each.name}`, each);
          for (const { file, unsynced, bytes } of contents) {
            const kept = left.has(file) ? file.read(0, file.length) : [];
            const first = bytes.findIndex((byte, at) => byte !== kept[at]);
            for (const write of first === -1 ? [] : unsynced)
              if (write.length > first) note("write", paths.get(file) as string, write);
          }
        };
      },
    });
  }

  /**
   * Returns the lost writes. Call it only after the run, because responses can still correct the origins of
   * calls until then.
   */
  all(): LostWrite[] {
    return this.lost.map(({ origin, at, ...write }) => ({
      ...write,
      writtenAt: at,
      operation: operationOf(origin),
      source: origin.stack[0] ?? null,
    }));
  }
}

const isThere = (entry: Renaming["entry"]): entry is Entry => entry !== null && entry !== GONE;

function* pathsIn(entry: Entry, path: string): Generator<[Entry, string]> {
  yield [entry, path];
  if (entry instanceof StoredFile) return;
  for (const [name, each] of entry.entries) if (isThere(each)) yield* pathsIn(each, `${path}/${name}`);
}

function fromHere(path: string): string {
  const short = relative(commandFolder(), path);
  return short.startsWith("..") || isAbsolute(short) ? path : short;
}
