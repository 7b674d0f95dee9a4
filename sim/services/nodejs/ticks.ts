/**
 * Node runs ticks and promise jobs after most calls that its C++ code makes into a program. Whatever a simulated connection brings comes in
 * one event, in which such calls may follow each other, such as for the parts of a body; so they are run here.
 */
import { TLSSocket } from "node:tls";
import { HttpParser, runTicks } from "./internals.ts";
import { runningInstance } from "./program-instance.ts";
import { type Replacement, replaceMethod } from "./replacement.ts";

type Call = (this: unknown, ...args: readonly unknown[]) => unknown;

const withTicks = (call: Call, isDirect: (owner: unknown) => boolean = () => true): Call =>
  function called(...args) {
    const result = Reflect.apply(call, this, args);
    if (isDirect(this)) runningInstance()?.enter(runTicks);
    return result;
  };

interface Parser {
  /** It reads from its connection by itself, with no code of JavaScript between them. Those of clients do not. */
  readonly _consumed?: boolean;
  [callbackId: number]: Call;
}

/** Parsers are used again. */
const changed = new WeakSet<object>();

export const tickReplacements: readonly Replacement[] = [
  // Only parts of bodies are delivered this way; heads and ends of messages are not.
  replaceMethod(HttpParser.prototype, "initialize", (original: Call): Call => {
    return function initialize(this: Parser, ...args) {
      const { kOnBody } = HttpParser;
      if (!changed.has(this)) {
        this[kOnBody] = withTicks(this[kOnBody] as Call, (parser) => (parser as Parser)._consumed === true);
      }
      changed.add(this);
      return Reflect.apply(original, this, args);
    } as Call;
  }),

  // TLS reports each record that it has opened.
  replaceMethod(TLSSocket.prototype, "_init", (original: Call): Call => {
    return function init(this: { readonly _handle: { onread: Call } }, ...args) {
      Reflect.apply(original, this, args);
      if (runningInstance() !== null) this._handle.onread = withTicks(this._handle.onread);
    } as Call;
  }),
];
