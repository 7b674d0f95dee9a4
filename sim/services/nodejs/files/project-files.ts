/**
 * The initial files of a simulated machine: the host's files, which are the same in each run. Unrelated files
 * in the host's temporary folder are hidden.
 */
import { existsSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, sep } from "node:path/posix";
import { memoized } from "../../../engine/kernel/collections.ts";
import { type Attributes, StoredFile } from "../../../engine/world/disks/stored-file.ts";
import {
  inputExists,
  listInput,
  noteRead,
  readInput,
  readInputPart,
  realInputPath,
  statInput,
} from "./inputs.ts";
import { withoutPool } from "../../../engine/files/without-pool.ts";
import { isConvertedByGit } from "../host/autocrlf.ts";
import { hostPath, isWindows, realPath, simulatedPath } from "../host/paths.ts";

/** Project files appear to be one year old at the start of a run, whatever their real timestamps. */
export const PROJECT_AGE_MS = 365 * 86_400_000;

/**
 * Loading a file hashes all of it, which takes half a second for the Node.js executable. So the first few
 * small reads of a large file, such as reads of its header, fetch only the requested bytes.
 */
const PARTIAL_READS = { fileBytesMin: 1_048_576, bytesMax: 131_072, countMax: 16 };

/** A host file whose contents are loaded on first use. */
export class ProjectFile extends StoredFile {
  /** The path of the host file with the same contents, or null once this file has been modified. */
  copyOf: string | null;
  private path: string | null;
  private readCount = 0;

  constructor(path: string, length: number, attributes: Attributes) {
    super(attributes);
    this.path = this.copyOf = path;
    this.length = length;
    this.safeLength = length;
  }

  override read(offset: number, bytesMax: number): Uint8Array {
    const { path, length } = this;
    const isPartial = length >= PARTIAL_READS.fileBytesMin && bytesMax <= PARTIAL_READS.bytesMax;
    if (path !== null && isPartial && ++this.readCount <= PARTIAL_READS.countMax && !isConvertedByGit(path)) {
      noteDataFile(path);
      return readInputPart(path, offset, bytesMax);
    }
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
    noteDataFile(this.path);
    this.bytes = readProjectFile(this.path);
    this.length = this.bytes.length;
    this.safeLength = this.length;
    this.path = null;
  }
}

/** The project files that programs have read as data in this thread. Loading a module does not count. */
export const dataFiles = new Set<string>();

function noteDataFile(path: string): void {
  noteRead(path);
  dataFiles.add(path);
}

/** Reads a file as it would be checked out on Linux, undoing git's CRLF conversion. */
export function readProjectFile(path: string): Buffer {
  const bytes = readInput(path);
  if (!isConvertedByGit(path)) return bytes;
  return withoutPool(() => Buffer.from(bytes.toString("latin1").replaceAll("\r\n", "\n"), "latin1"));
}

export interface ProjectEntry {
  /** "other" is a socket, pipe or device, whose content must not be read. */
  readonly kind: "file" | "folder" | "other";
  readonly mode: number;
  readonly size: number;
}

/** Every Linux machine has these folders, though this computer may not. */
const STANDARD: ReadonlySet<string> = new Set(
  `/dev /dev/shm /etc /home /opt /run /srv /tmp /usr /var /var/lib /var/log /var/run /var/tmp /var/lib/dbus
  /proc /proc/sys /proc/sys/kernel /proc/sys/kernel/random /sys /sys/class /sys/class/net /sys/class/net/eth0`.split(
    /\s+/,
  ),
);

function entryAt(path: string): ProjectEntry | null {
  const found = statInput(path);
  if (found === undefined) return STANDARD.has(path) ? { kind: "folder", mode: 0o777, size: 0 } : null;
  const kind = found.isDirectory() ? "folder" : found.isFile() ? "file" : "other";
  const usualMode = kind === "folder" ? 0o755 : 0o644;
  const mode = isWindows ? usualMode : found.mode & 0o777;
  const size = found.isFile() && isConvertedByGit(path) ? readProjectFile(path).length : found.size;
  return { kind, mode, size };
}

export interface ProjectFiles {
  find(path: string): ProjectEntry | null;
  list(path: string): readonly string[];
}

const linkTargets = new Map<string, readonly string[]>();

/**
 * The real paths of the `node_modules` folders in and above `folder`. If one is a symlink, its modules see
 * their real paths.
 */
const packagesOf = (folder: string): readonly string[] =>
  memoized(linkTargets, folder, () => {
    const own = join(folder, "node_modules");
    const above = dirname(folder) === folder ? [] : packagesOf(dirname(folder));
    return inputExists(own) ? [realInputPath(own), ...above] : above;
  });

let temporaryFolders: readonly string[] | undefined;

/**
 * Returns the host's temporary folders and their symlink targets. On macOS, `/tmp` links to `/private/tmp`.
 */
function findTemporaryFolders(): readonly string[] {
  const named = [simulatedPath(tmpdir()), "/tmp"];
  return [...new Set([...named, ...named.filter((each) => existsSync(hostPath(each))).map(realPath)])];
}

/** @param homes the program's own folder and its working directory */
export function createProjectFiles(homes: readonly string[]): ProjectFiles {
  const folders = [...homes, ...homes.flatMap(packagesOf)];
  const hidden = (temporaryFolders ??= findTemporaryFolders());
  const isSeen = (path: string): boolean =>
    hidden.every((temporary) => {
      const inside = partsBelow(temporary, path);
      // Hide the contents of the host's temporary folder, except for subfolders that hold the program or its
      // packages.
      return inside.length === 0 || folders.some((folder) => partsBelow(temporary, folder)[0] === inside[0]);
    });
  const listed = new Map<string, readonly string[]>();
  return {
    find: (path) => (isSeen(path) ? entryAt(path) : null),
    list: (path) =>
      memoized(listed, path, () =>
        (inputExists(path) ? listInput(path) : []).filter((name) =>
          isSeen(`${path === "/" ? "" : path}/${name}`),
        ),
      ),
  };
}

function partsBelow(folder: string, path: string): readonly string[] {
  return path.startsWith(folder + sep) ? path.slice(folder.length + 1).split(sep) : [];
}
