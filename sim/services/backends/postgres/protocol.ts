/** PostgreSQL's protocol, version 3: messages with a letter, their length and their content. */

export interface Message {
  readonly type: string;
  readonly body: Buffer;
}

/** What a client begins with: version 3 of the protocol, and who it is. */
export const STARTUP = Buffer.from("\0\0\0\x17\0\x03\0\0user\0postgres\0\0", "latin1");

const LENGTH_BYTES = 4;
const HEAD_BYTES = 5;

/** Splits what arrives into messages. */
export class MessageReader {
  private left: Buffer = Buffer.alloc(0);

  add(bytes: Uint8Array): void {
    this.left = Buffer.concat([this.left, bytes]);
  }

  /** What a connection begins with, which has no letter; null while it is not there as a whole. */
  takeFirst(): Buffer | null {
    if (this.left.length < LENGTH_BYTES) return null;
    const length = this.left.readInt32BE(0);
    return this.left.length < length ? null : this.take(length).subarray(LENGTH_BYTES);
  }

  /** The next one; null while it is not there as a whole. */
  takeNext(): Message | null {
    if (this.left.length < HEAD_BYTES) return null;
    const length = this.left.readInt32BE(1) + 1;
    if (this.left.length < length) return null;
    const whole = this.take(length);
    return { type: String.fromCharCode(whole[0] as number), body: whole.subarray(HEAD_BYTES) };
  }

  private take(length: number): Buffer {
    const taken = this.left.subarray(0, length);
    this.left = this.left.subarray(length);
    return taken;
  }
}

export function messagesOf(bytes: Uint8Array): Message[] {
  const reader = new MessageReader();
  reader.add(bytes);
  const messages: Message[] = [];
  for (let next = reader.takeNext(); next !== null; next = reader.takeNext()) messages.push(next);
  return messages;
}

/** @param parts texts end with a zero, and numbers have four bytes */
export function message(type: string, ...parts: readonly (string | number | Uint8Array)[]): Buffer {
  const body = Buffer.concat(parts.map(bytesOf));
  const head = Buffer.alloc(HEAD_BYTES);
  head.write(type, 0, "latin1");
  head.writeInt32BE(body.length + LENGTH_BYTES, 1);
  return Buffer.concat([head, body]);
}

function bytesOf(part: string | number | Uint8Array): Uint8Array {
  if (typeof part === "string") return Buffer.from(`${part}\0`);
  if (typeof part !== "number") return part;
  const bytes = Buffer.alloc(LENGTH_BYTES);
  bytes.writeInt32BE(part);
  return bytes;
}

/** Texts that end with a zero, from the beginning of a message, and the rest of it. */
export function textsOf(body: Buffer, count: number): readonly [texts: readonly string[], rest: Buffer] {
  const texts: string[] = [];
  let from = 0;
  for (let i = 0; i < count; i++) {
    const end = body.indexOf(0, from);
    texts.push(body.toString("utf8", from, end));
    from = end + 1;
  }
  return [texts, body.subarray(from)];
}

export interface Problem {
  readonly severity?: "ERROR" | "FATAL";
  /** SQLSTATE */
  readonly code: string;
  readonly text: string;
  readonly hint?: string;
}

export function errorMessage({ severity = "ERROR", code, text, hint }: Problem): Buffer {
  const fields = [`S${severity}`, `V${severity}`, `C${code}`, `M${text}`, ...(hint ? [`H${hint}`] : [])];
  return message("E", ...fields, Buffer.from([0]));
}

/** A text as a literal of SQL. */
export function quoted(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

/** The rows of an answer, as texts. */
export function rowsOf(answer: readonly Message[]): (string | null)[][] {
  return answer.flatMap(({ type, body }) => {
    if (type !== "D") return [];
    let at = 2;
    return [
      Array.from({ length: body.readInt16BE(0) }, () => {
        const length = body.readInt32BE(at);
        at += LENGTH_BYTES;
        if (length < 0) return null;
        at += length;
        return body.toString("utf8", at - length, at);
      }),
    ];
  });
}
