import type { Socket } from "node:net";
import { HttpParser } from "../internals.ts";

/** The parts of Node's internal HTTP parser that this file uses. */
interface Parser {
  readonly _consumed?: boolean;
  unconsume(): void;
  remove(): void;
  close(): void;
}

const setImmediateNow = setImmediate;

/**
 * Frees a connection's HTTP parser after its program has ended. The parser is a native object that references
 * the server, so it would keep the whole program in memory.
 */
export function releaseParser(socket: Socket): void {
  const owner = socket as Socket & { parser?: object | null };
  // The program may have replaced `socket.parser` with its own object.
  if (!(owner.parser instanceof HttpParser)) return;
  const parser = owner.parser as Parser;
  owner.parser = null;
  // Free the parser later, because it may be running right now.
  setImmediateNow(() => {
    if (parser._consumed === true) parser.unconsume();
    parser.remove();
    parser.close();
  });
}
