/** A connection of the simulator's own. */
export interface Connection {
  /**
   * @param isComplete lets time pass for the server until its answer is complete; not for use during a run
   * @returns what the server has sent once it is idle
   */
  ask(bytes: Uint8Array | string, isComplete?: (answer: Buffer) => boolean): Buffer;
  /** Whether the server has closed it, as after an idle timeout. */
  isClosed?(): boolean;
  close(): void;
}

export function withConnection<T>(connection: Connection, work: (connection: Connection) => T): T {
  try {
    return work(connection);
  } finally {
    connection.close();
  }
}
