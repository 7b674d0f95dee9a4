import { createConnection, type Socket } from "node:net";

/** A Redis client that returns replies exactly as they are on the wire, with each byte as one character. */
export interface RawClient {
  ask(...words: readonly (string | Buffer)[]): Promise<string>;
  /** Sends bytes as they are. */
  write(bytes: string | Buffer): void;
  /** Waits for the next reply. */
  next(): Promise<string>;
  /** Resolves when the server has ended the connection. */
  readonly closed: Promise<void>;
  readonly socket: Socket;
}

export async function connectRaw(port: number): Promise<RawClient> {
  const socket = createConnection({ port, host: "127.0.0.1", noDelay: true });
  await new Promise((resolve, reject) => socket.once("connect", resolve).once("error", reject));
  let text = "";
  const waiting: { resolve: (reply: string) => void; reject: (error: Error) => void }[] = [];
  let isClosed = false;
  function settle(): void {
    while (waiting.length > 0) {
      const end = endOfReply(text, 0);
      if (end < 0) break;
      waiting.shift()?.resolve(text.slice(0, end));
      text = text.slice(end);
    }
    if (isClosed) for (const { reject } of waiting.splice(0)) reject(new Error(`closed after ${text}`));
  }
  socket.on("data", (data) => {
    text += data.toString("latin1");
    settle();
  });
  const closed = new Promise<void>((resolve) => {
    socket.on("error", () => {});
    socket.on("close", () => {
      isClosed = true;
      settle();
      resolve();
    });
  });
  const next = (): Promise<string> =>
    new Promise((resolve, reject) => {
      waiting.push({ resolve, reject });
      settle();
    });
  return {
    socket,
    closed,
    next,
    write: (bytes) => void socket.write(bytes),
    ask(...words) {
      socket.write(requestOf(words));
      return next();
    },
  };
}

export function requestOf(words: readonly (string | Buffer)[]): Buffer {
  const parts = words.map((word) => {
    const bytes = Buffer.from(word as Buffer);
    return Buffer.concat([Buffer.from(`$${bytes.length}\r\n`), bytes, Buffer.from("\r\n")]);
  });
  return Buffer.concat([Buffer.from(`*${words.length}\r\n`), ...parts]);
}

/** Returns the end offset of the reply that begins at `start`, or -1 if the reply is incomplete. */
function endOfReply(text: string, start: number): number {
  const lineEnd = text.indexOf("\r\n", start);
  if (lineEnd < 0) return -1;
  const count = Number(text.slice(start + 1, lineEnd));
  let end = lineEnd + 2;
  const kind = text[start] ?? "";
  if ("$=".includes(kind)) {
    if (count >= 0) end += count + 2;
    return end <= text.length ? end : -1;
  }
  if (!"*>%~".includes(kind)) return end;
  for (let left = kind === "%" ? 2 * count : count; left > 0 && end >= 0; left--) end = endOfReply(text, end);
  return end;
}
