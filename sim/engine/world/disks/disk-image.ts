/** Copies of a whole disk, like the snapshots of a volume. */
import type { DiskFile } from "./disk-file.ts";
import { type FileTree, Folder, GONE } from "./file-tree.ts";

export interface DiskImage {
  readonly file: Uint8Array;
  readonly root: Folder;
}

interface Contents {
  readonly file: DiskFile;
  readonly files: FileTree;
}

/** Copies a disk, including unsynced data, as a copy through the file system would. */
export function takeImage({ file, files }: Contents): DiskImage {
  return { file: Uint8Array.from(file.read(0, file.length)), root: copyOf(files.root) };
}

/** Replaces everything on the disk. The image stays unchanged, so it can be restored again. */
export function restoreImage({ file, files }: Contents, image: DiskImage): void {
  file.clear();
  file.append(image.file);
  file.makeSafe(file.length);
  files.replaceRoot(copyOf(image.root));
}

function copyOf({ isOpen, attributes, entries }: Folder): Folder {
  const copy = new Folder(isOpen, { ...attributes });
  for (const [name, entry] of entries) {
    if (entry === GONE) copy.entries.set(name, GONE);
    else copy.entries.set(name, entry instanceof Folder ? copyOf(entry) : entry.copy());
  }
  return copy;
}
