/**
 * Measures and copies a recorded program's database. Both are read-only, use the program's login and need no
 * client tools.
 */
// oxlint-disable-next-line no-restricted-imports -- A copy must keep the secrets of its store, and is no output.
import { closeSync, openSync, rmSync, writeFileSync } from "node:fs";
import { headLine } from "../../backends/copies.ts";
import { LiveConnection, type Limits } from "../../databases/live/connection.ts";
import { addressOf, isStore, loginVariable, type Peer, peerOfUrl } from "../../databases/live/peer.ts";
import { leftOutBy, type Source, type TableSize } from "../../databases/live/source.ts";
import type { DatabaseKind } from "../../backends/needs.ts";
import { COPIES } from "../../databases/registry/copies.ts";

export interface StoreSize {
  readonly bytes: number;
  /** The tables, largest first. Their names can be passed to `CopyOptions.without`. */
  readonly tables: TableSize[];
}

export interface CopyOptions {
  /** Tables, collections or keys whose rows are left out. `*` is a wildcard. */
  readonly without: readonly string[];
  readonly bytesMax: number;
  /**
   * The source files that the service loaded, which are searched for the names of custom PostgreSQL settings.
   */
  readonly code?: readonly string[];
  readonly signal?: AbortSignal | undefined;
}

class CopyTooLargeError extends Error {}
const BUFFER_BYTES = 2 ** 18;
/** An allowance for the protocol overhead that a server sends in addition to the rows. */
const SLACK_BYTES = 2 ** 25;

/**
 * Estimates the size from the server's statistics. The actual copy may be several times smaller or larger.
 */
export function measureStore(peer: Peer, signal?: AbortSignal): Promise<StoreSize> {
  return withSource(peer, { signal }, async (source) => {
    const tables = (await source.tables()).sort((one, other) => other.bytes - one.bytes);
    return { bytes: tables.reduce((sum, { bytes }) => sum + bytes, 0), tables };
  });
}

/** Copies a database into `file`, and removes the file on failure. @throws CopyTooLargeError */
export async function copyStore(peer: Peer, file: string, options: CopyOptions): Promise<void> {
  const { without, bytesMax, signal, code = [] } = options;
  function check(bytes: number): void {
    if (bytes <= bytesMax) return;
    const limit = `${Number((bytesMax / 1e6).toPrecision(3))} MB`;
    throw new CopyTooLargeError(`${titleOf(peer)} has more than ${limit}: leave out its largest tables`);
  }
  rmSync(file, { force: true });
  const descriptor = openSync(file, "wx", 0o600);
  const parts: Uint8Array[] = [];
  let [total, flushed] = [0, 0];
  function flush(): void {
    writeFileSync(descriptor, Buffer.concat(parts.splice(0)));
    flushed = total;
  }
  function write(part: string | Uint8Array): void {
    const bytes = typeof part === "string" ? Buffer.from(part) : part;
    check((total += bytes.length));
    parts.push(bytes);
    if (total - flushed > BUFFER_BYTES) flush();
  }
  try {
    const checkAnswer = (bytes: number): void => check(bytes / 2 - SLACK_BYTES);
    await withSource(peer, { signal, checkAnswer }, async (source, kind) => {
      await source.copy({
        begin: (head) => write(headLine({ kind, ...head })),
        write,
        code,
        isLeftOut: leftOutBy(without),
      });
      flush();
    }).finally(() => closeSync(descriptor));
  } catch (error) {
    rmSync(file, { force: true });
    throw error;
  }
}

const titleOf = (peer: Peer): string =>
  `${peer.protocol} at ${addressOf(peer)}${peer.database === undefined ? "" : `, database ${peer.database},`}`;

async function withSource<T>(
  peer: Peer,
  limits: Limits,
  work: (source: Source, kind: DatabaseKind) => Promise<T>,
): Promise<T> {
  if (!isStore(peer)) throw new Error(`${titleOf(peer)} is no store`);
  const login = withGivenLogin(peer);
  const { openSource } = await COPIES[peer.protocol].load();
  const connection = new LiveConnection(login, limits);
  try {
    return await work(
      await openSource(connection, peer.hasUnknownPassword === true ? login : peer),
      peer.protocol,
    );
  } catch (error) {
    if (error instanceof CopyTooLargeError || limits.signal?.aborted === true) throw error;
    if ((error as NodeJS.ErrnoException).code === "ENOSPC")
      throw new Error("the disk is full", { cause: error });
    throw new Error(`${titleOf(peer)} cannot be read: ${(error as Error).message}`, { cause: error });
  } finally {
    connection.close();
  }
}

export function withGivenLogin(peer: Peer): Peer {
  const variable = loginVariable(peer);
  const text = process.env[variable] ?? "";
  if (text === "" && peer.hasUnknownPassword !== true) return peer;
  const given = text === "" ? undefined : peerOfUrl(`redis://${text}@host`);
  if (given?.password !== undefined)
    return { ...peer, user: given.user ?? "default", password: given.password };
  const why = text === "" ? "the program's password could not be learned" : `${variable} has no password`;
  throw new Error(`${titleOf(peer)} cannot be read: ${why}. Set ${variable} to USER:PASSWORD, as in a URL`);
}
