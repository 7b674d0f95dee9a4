/**
 * The files that are there before a machine has written any: those of this computer, which are the same in each run. What others have put
 * into its folder for temporary files is not.
 */
import type fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, sep } from "node:path";
import { memoized } from "../../../engine/kernel/collections.ts";
import { type Attributes, StoredFile } from "../../../engine/world/disks/stored-file.ts";
import { inputExists, listInput, noteRead, readInput, realInputPath, statInput } from "./inputs.ts";

/** They are as old as each other wherever the project was copied to. */
export const PROJECT_MS = Date.UTC(2025, 0, 1);

/** Its bytes are read when somebody wants them. */
export class ProjectFile extends StoredFile {
  /** The file of the project that it equals; null once it is written to. */
  copyOf: string | null;
  private path: string | null;

  constructor(path: string, length: number, attributes: Attributes) {
    super(attributes);
    this.path = this.copyOf = path;
    this.length = length;
    this.safeLength = length;
  }

  override read(offset: number, bytesMax: number): Uint8Array {
    this.load();
    return super.read(offset, bytesMax);
  }

  override write(offset: number, bytes: Uint8Array, nowUs: number): void {
    this.load();
    this.copyOf = null;
    super.write(offset, bytes, nowUs);
  }

  override truncate(length: number, nowUs: number): void {
    this.load();
    this.copyOf = null;
    super.truncate(length, nowUs);
  }

  private load(): void {
    if (this.path === null) return;
    noteRead(this.path);
    this.bytes = readInput(this.path);
    this.length = this.bytes.length;
    this.safeLength = this.length;
    this.path = null;
  }
}

export interface ProjectFiles {
  find(path: string): fs.Stats | null;
  /** The names in a folder. */
  list(path: string): readonly string[];
}

const linkTargets = new Map<string, readonly string[]>();

/** A `node_modules` may be a link to another place, and its modules then know themselves by their path there. */
const packagesOf = (folder: string): readonly string[] =>
  memoized(linkTargets, folder, () => {
    const own = join(folder, "node_modules");
    const above = dirname(folder) === folder ? [] : packagesOf(dirname(folder));
    return inputExists(own) ? [realInputPath(own), ...above] : above;
  });

/** @param homes where the program is, and where it was started */
export function createProjectFiles(homes: readonly string[]): ProjectFiles {
  const folders = [...homes, ...homes.flatMap(packagesOf)];
  const hidden = new Set([tmpdir(), "/tmp"]);
  const isSeen = (path: string): boolean =>
    [...hidden].every((temporary) => {
      const inside = partsBelow(temporary, path);
      // A program may stand there itself, with what belongs to it.
      return inside.length === 0 || folders.some((folder) => partsBelow(temporary, folder)[0] === inside[0]);
    });
  return {
    find: (path) => (isSeen(path) ? (statInput(path) ?? null) : null),
    list: (path) => listInput(path).filter((name) => isSeen(`${path === "/" ? "" : path}/${name}`)),
  };
}

function partsBelow(folder: string, path: string): readonly string[] {
  return path.startsWith(folder + sep) ? path.slice(folder.length + 1).split(sep) : [];
}
