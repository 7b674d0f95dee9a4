/**
 * Snapshots and restores an Emscripten WebAssembly program: its memory and its in-memory file system. Both
 * are restored bit for bit, so the program behaves the same after every restore.
 */

export interface Entry {
  contents: Uint8Array | Folder | null;
  usedBytes?: number;
  node_ops: { lookup(parent: Entry, name: string): Entry; readdir(folder: Entry): string[] };
  [property: string]: unknown;
}

type Folder = Record<string, Entry>;

interface OpenFile {
  readonly node: Entry;
  readonly shared: object;
}

type Write = (stream: OpenFile, ...rest: readonly unknown[]) => number;

export interface EmscriptenModule {
  readonly wasmMemory: { readonly buffer: ArrayBuffer };
  /** The folder in which PostgreSQL is installed. */
  readonly WASM_PREFIX: string;
  readonly stackSave: () => number;
  readonly stackRestore: (pointer: number) => void;
  readonly MEMFS: { readonly ops_table: { readonly file: { readonly stream: { write: Write } } } };
  readonly FS: {
    readonly root: Entry;
    readonly nameTable: (Entry | undefined)[];
    readonly streams: (OpenFile | null | undefined)[];
    nextInode: number;
    currentPath: string;
    lookupPath(path: string): { readonly node: Entry };
    lookupNode(parent: Entry, name: string): Entry;
    mkdirTree(path: string): void;
    writeFile(path: string, data: Uint8Array, options: { readonly canOwn: boolean }): void;
    unlink(path: string): void;
    /** @param input returns the next byte that is read from the device */
    createDevice(folder: string, name: string, input: () => number, output: null): void;
  };
}

const CHUNK_BYTES = 65_536;
const ZEROS = Buffer.alloc(CHUNK_BYTES);

/** @returns a function that restores the module to its current state */
export function takeSnapshot(module: EmscriptenModule): () => void {
  const restoreMemory = memoryOf(module);
  const restoreFiles = filesOf(module);
  return () => {
    restoreMemory();
    restoreFiles();
  };
}

function memoryOf({ wasmMemory, stackSave, stackRestore }: EmscriptenModule): () => void {
  let memory = Buffer.from(wasmMemory.buffer);
  // Save only the used part, since most of the memory has never been touched.
  let usedBytes = memory.length;
  while (usedBytes > 0 && isEmpty(memory, usedBytes - CHUNK_BYTES)) usedBytes -= CHUNK_BYTES;
  const saved = Buffer.from(memory.subarray(0, usedBytes));
  const stack = stackSave();
  return () => {
    // If the memory has grown, its buffer has been replaced.
    if (memory.buffer !== wasmMemory.buffer) memory = Buffer.from(wasmMemory.buffer);
    for (let from = 0; from < usedBytes; from += CHUNK_BYTES) {
      const to = from + CHUNK_BYTES;
      if (memory.compare(saved, from, to, from, to) !== 0) saved.copy(memory, from, from, to);
    }
    for (let from = usedBytes; from < memory.length; from += CHUNK_BYTES) {
      if (!isEmpty(memory, from)) memory.fill(0, from, from + CHUNK_BYTES);
    }
    stackRestore(stack);
  };
}

function isEmpty(memory: Buffer, from: number): boolean {
  return memory.compare(ZEROS, 0, CHUNK_BYTES, from, from + CHUNK_BYTES) === 0;
}

function filesOf({ FS, MEMFS }: EmscriptenModule): () => void {
  const entries: { readonly entry: Entry; readonly before: Entry; readonly folder: Folder | null }[] = [];
  const frozen = new Set<unknown>();
  const visit = (entry: Entry): void => {
    const { contents } = entry;
    const isFile = ArrayBuffer.isView(contents);
    const folder = isFile || typeof contents !== "object" || contents === null ? null : { ...contents };
    if (isFile) frozen.add(contents);
    entries.push({ entry, before: { ...entry }, folder });
    if (folder !== null) for (const each of Object.values(folder)) visit(each);
  };
  visit(FS.root);
  const { nextInode, currentPath } = FS;
  const names = [...FS.nameTable];
  const streams = FS.streams.map(
    (stream) => stream && { stream, before: { ...stream }, shared: { ...stream.shared } },
  );

  // Copy on write, since few files are ever written to.
  const { stream: operations } = MEMFS.ops_table.file;
  const { write } = operations;
  operations.write = (stream, ...rest) => {
    const { node } = stream;
    if (frozen.has(node.contents)) node.contents = (node.contents as Uint8Array).slice();
    return write(stream, ...rest);
  };

  return () => {
    for (const { entry, before, folder } of entries) {
      Object.assign(entry, before);
      if (folder !== null) entry.contents = { ...folder };
    }
    Object.assign(FS, { nextInode, currentPath });
    FS.nameTable.splice(0, FS.nameTable.length, ...names);
    FS.streams.length = 0;
    for (const saved of streams) {
      FS.streams.push(saved?.stream);
      if (saved === null || saved === undefined) continue;
      Object.assign(saved.stream, saved.before);
      Object.assign(saved.stream.shared, saved.shared);
    }
  };
}
