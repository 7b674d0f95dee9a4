/**
 * Tracks the project files that tests or their requests write, such as uploads. They are included in every
 * later state snapshot.
 */
import { readFileSync, statSync } from "node:fs";
import { dirname, relative, sep } from "node:path";
import type { IsLeftOut } from "../../databases/live/source.ts";
import type { Rows } from "../../databases/live/read-rows.ts";

const FILE_BYTES_MAX = 1_000_000;
/** Only the most recent files are tracked, since a test suite may never clean up. */
const FILES_MAX = 200;

export class WrittenFiles {
  /**
   * Maps each path to whether it may have changed since it was last read. The most recently changed path is
   * last.
   */
  private readonly files = new Map<string, boolean>();
  private readonly root: string;

  /** `session` is the recording's temporary folder, two levels below the project root. */
  constructor(session: string) {
    this.root = dirname(dirname(session));
  }

  get isEmpty(): boolean {
    return this.files.size === 0;
  }

  /** Marks a file, or all tracked files in a folder, as changed. */
  changes(path: string): void {
    if (!path.startsWith(this.root + sep)) return;
    for (const inner of this.files.keys()) if (inner.startsWith(path + sep)) this.files.set(inner, true);
    this.files.delete(path);
    this.files.set(path, true);
    if (this.files.size > FILES_MAX) this.files.delete(this.files.keys().next().value as string);
  }

  /**
   * Returns each file as a table, named by its project-relative path, whose only row is the content in
   * base64.
   */
  read(isLeftOut: IsLeftOut): Rows {
    const rows: Rows = new Map();
    for (const [path, hasChanged] of this.files) {
      const name = relative(this.root, path).replaceAll(sep, "/");
      const found = hasChanged ? statSync(path, { throwIfNoEntry: false }) : undefined;
      this.files.set(path, false);
      if (!hasChanged) rows.set(name, null);
      else if (found?.isFile() !== true || found.size > FILE_BYTES_MAX || isLeftOut(name))
        this.files.delete(path);
      else rows.set(name, [readFileSync(path, "base64")]);
    }
    return rows;
  }
}
