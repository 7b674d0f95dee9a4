import type { Socket } from "node:net";
import { HttpParser } from "../internals.ts";

/** As far as it is needed here. */
interface Parser {
  readonly _consumed?: boolean;
  unconsume(): void;
  remove(): void;
  close(): void;
}

const setImmediateNow = setImmediate;

/**
 * Gives back the HTTP parser of a connection whose program is gone. It lives outside of JavaScript's memory, and keeps all that it knows:
 * the server, and with it the whole program.
 */
export function releaseParser(socket: Socket): void {
  const owner = socket as Socket & { parser?: object | null };
  // A program may have put something of its own there.
  if (!(owner.parser instanceof HttpParser)) return;
  const parser = owner.parser as Parser;
  owner.parser = null;
  // It may be at work itself right now.
  setImmediateNow(() => {
    if (parser._consumed === true) parser.unconsume();
    parser.remove();
    parser.close();
  });
}
