/** Reads a database's changed tables before each test request, while the test waits. */
import { LiveConnection } from "../../databases/live/connection.ts";
import { withGivenLogin } from "../stores/copy-store.ts";
import type { Peer } from "../../databases/live/peer.ts";
import type { IsLeftOut } from "../../databases/live/source.ts";
import type { DatabaseKind } from "../../backends/needs.ts";
import type { Rows } from "../../databases/live/read-rows.ts";
import { COPIES } from "../../databases/registry/copies.ts";

/**
 * Close the connection after this idle time, since a test that drops its database waits for all connections
 * to close.
 */
const IDLE_MS = 300;

export class StoreReader {
  private readonly marks = new Map<string, string>();
  private readonly peer: Peer;
  private readonly isLeftOut: IsLeftOut;
  private connection: LiveConnection | undefined;
  private readRows: (() => Promise<Rows>) | undefined;
  private timer: NodeJS.Timeout | undefined;

  constructor(peer: Peer, isLeftOut: IsLeftOut) {
    [this.peer, this.isLeftOut] = [peer, isLeftOut];
  }

  async read(signal: AbortSignal): Promise<Rows> {
    clearTimeout(this.timer);
    const wasOpen = this.connection !== undefined;
    try {
      const { openRows } = await COPIES[this.peer.protocol as DatabaseKind].load();
      this.connection ??= new LiveConnection(withGivenLogin(this.peer), { signal });
      const rows = await (this.readRows ??= await openRows(this.connection, this.marks, this.isLeftOut))();
      this.timer = setTimeout(() => this.close(), IDLE_MS);
      return rows;
    } catch (error) {
      this.close();
      // Reconnect and retry, since a test may have terminated all connections.
      if (wasOpen) return this.read(signal);
      throw error;
    }
  }

  /** Also clears the table fingerprints, since the database may be recreated before the next connection. */
  private close(): void {
    this.connection?.close();
    this.marks.clear();
    [this.connection, this.readRows] = [undefined, undefined];
  }
}
