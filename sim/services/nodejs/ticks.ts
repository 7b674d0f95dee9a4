/**
 * Node runs ticks and promise jobs after most callbacks from C++. A simulated connection can make several
 * such callbacks in a single event, for example one per body chunk, so this module runs the ticks between
 * them.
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
  /**
   * True if the parser reads directly from the native handle, without JavaScript in between. Client parsers
   * do not.
   */
  readonly _consumed?: boolean;
  [callbackId: number]: Call;
}

/** The parsers that are already wrapped. Node reuses parsers, and each must be wrapped only once. */
const changed = new WeakSet<object>();

export const tickReplacements: readonly Replacement[] = [
  // Node runs ticks only after body chunks, and not after a message's headers or its end.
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

  // TLS calls `onread` once for each record that it decrypts, so run the `process.nextTick` queue after each
  // call.
  replaceMethod(TLSSocket.prototype, "_init", (original: Call): Call => {
    return function init(this: { readonly _handle: { onread: Call } }, ...args) {
      Reflect.apply(original, this, args);
      if (runningInstance() !== null) this._handle.onread = withTicks(this._handle.onread);
    } as Call;
  }),
];
