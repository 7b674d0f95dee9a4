/** Runs Node's real TLS over simulated connections, and checks certificates against the simulated clock. */
import tls, { type TLSSocket } from "node:tls";
import { normalizeArguments, setOwner, type StreamHandle } from "../internals.ts";
import { TcpHandle } from "../net/tcp-handle.ts";
import { type ProgramInstance, runningInstance } from "../program-instance.ts";
import { type Replacement, replaceMethod } from "../replacement.ts";
import { certificatesOf, type VerifyError, verifyAt } from "./peer-certificate.ts";
import { withDefaults } from "./tls.ts";
import { type SecureContext, type Trust, trustOf } from "./trust.ts";

/** The approximate size of a handshake message, including its certificates. */
const HANDSHAKE_BYTES = 1000;

interface TlsHandle extends StreamHandle {
  readonly bytesRead: number;
  readonly bytesWritten: number;
  readonly _secureContext: object;
  verifyError(): VerifyError | null;
}

type WrapHandle = (
  this: tls.TLSSocket,
  socket: object | null,
  handle: object | undefined,
  ...rest: unknown[]
) => TlsHandle;
type CreateContext = (options?: tls.SecureContextOptions | null) => SecureContext;
type Connect = (...args: unknown[]) => tls.TLSSocket;

/** The trusted CAs of each secure context, tracked here because OpenSSL does not expose them. */
const trusts = new WeakMap<object, Trust>();

/** Instances that have been warned that their connections are not verified. */
const warned = new WeakSet<ProgramInstance>();

function warnOnce(instance: ProgramInstance): void {
  if (warned.has(instance)) return;
  warned.add(instance);
  instance.warn(
    "Setting the NODE_TLS_REJECT_UNAUTHORIZED environment variable to '0' makes TLS connections and HTTPS requests insecure by " +
      "disabling certificate verification.",
  );
}

export const tlsReplacements: readonly Replacement[] = [
  replaceMethod(tls.TLSSocket.prototype, "_wrapHandle", (original: WrapHandle): WrapHandle => {
    return function wrapHandle(socket, given, ...rest) {
      const instance = runningInstance();
      if (instance === null) return Reflect.apply(original, this, [socket, given, ...rest]);
      let below = given;
      if (!below) {
        below = new TcpHandle(instance);
        setOwner(below, this);
      }
      const handle = Reflect.apply(original, this, [socket, below, ...rest]);
      if (below instanceof TcpHandle) {
        below.secured = this;
        below.tap?.secured(handle);
        below.countWrite = createMeter(this, handle);
      }
      const verify = handle.verifyError.bind(handle);
      handle.verifyError = () => {
        const sent = certificatesOf(this);
        const trust = trusts.get(handle._secureContext);
        const found = verify();
        if (sent.length === 0 || trust === undefined) return found;
        return verifyAt(instance.machine.timers.now().wallMs, sent, trust, found);
      };
      return handle;
    };
  }),

  replaceMethod(tls, "createSecureContext", (original: CreateContext): CreateContext => {
    return (options) => {
      const instance = runningInstance();
      if (instance === null) return original(options);
      const context = withDefaults(instance, () => original(options));
      trusts.set(context, trustOf(instance, options ?? {}, context));
      return context;
    };
  }),

  // Node would read `NODE_TLS_REJECT_UNAUTHORIZED` from the real environment, so apply the program's value.
  replaceMethod(tls, "connect", (original: Connect): Connect => {
    return (...args) => {
      const instance = runningInstance();
      if (instance === null) return original(...args);
      const [options, callback] = normalizeArguments(args);
      const more = args.slice(1, 3).find((each) => typeof each === "object" && each !== null);
      const rejectUnauthorized = instance.env["NODE_TLS_REJECT_UNAUTHORIZED"] !== "0";
      if (!rejectUnauthorized) warnOnce(instance);
      return withDefaults(instance, () => original({ rejectUnauthorized, ...options, ...more }, callback));
    };
  }),
];

/**
 * Returns a function that gives a reproducible size for each write during and just after the handshake, and
 * null later. The real sizes vary between runs, because signatures and session tickets vary in length.
 */
function createMeter(socket: TLSSocket, handle: TlsHandle): () => number | null {
  let isOver = false;
  let countedBytes = 0;
  return () => {
    if (isOver) return null;
    isOver = (socket as unknown as { readonly _secureEstablished: boolean })._secureEstablished;
    const { bytesWritten } = handle;
    const count = HANDSHAKE_BYTES + bytesWritten - countedBytes;
    countedBytes = bytesWritten;
    return count;
  };
}
