/** A connection from the simulator itself to an installed server. */
export interface ServerConnection {
  /**
   * @param isComplete advances the server's clock until this accepts the response. Do not use during a run.
   * @returns the bytes that the server sent before it became idle
   */
  ask(bytes: Uint8Array | string, isComplete?: (answer: Buffer) => boolean): Buffer;
  /** Whether the server has closed the connection, for example after an idle timeout. */
  isClosed?(): boolean;
  close(): void;
}

export function withConnection<T>(
  connection: ServerConnection,
  work: (connection: ServerConnection) => T,
): T {
  try {
    return work(connection);
  } finally {
    connection.close();
  }
}
