/**
 * Connects to a host with several addresses by trying each in turn, moving on after a failure or timeout.
 * This reimplements Node's `autoSelectFamily`, whose timeout uses the real clock.
 */
import dns, { type LookupAddress } from "node:dns";
import net from "node:net";
import type { ProgramInstance } from "../program-instance.ts";
import { statusOf, type SystemProblem } from "./system-errors.ts";
import { SYSTEM_ERRORS } from "../host/error-numbers.ts";

type Callback = (error: Error | null, found?: unknown, family?: number) => void;
type Lookup = (host: string, options: object, callback: Callback) => void;

export interface ConnectOptions {
  readonly host?: string;
  readonly family?: number;
  readonly localAddress?: string;
  readonly autoSelectFamily?: boolean;
  readonly autoSelectFamilyAttemptTimeout?: number;
  readonly lookup?: Lookup;
}

/** The fallback addresses that a socket tries if the first one fails. */
interface Fallbacks {
  readonly addresses: readonly string[];
  readonly timeoutMs: number;
}

const TIMEOUT_MS_MIN = 10;
const fallbacks = new WeakMap<net.Socket, Fallbacks>();

/**
 * @returns options that make Node connect to the first address only. The other addresses are saved for
 * `tryAddresses`.
 */
export function withAllAddresses(socket: net.Socket, options: ConnectOptions): ConnectOptions {
  const {
    host = "localhost",
    family,
    localAddress,
    autoSelectFamily = net.getDefaultAutoSelectFamily(),
    autoSelectFamilyAttemptTimeout = net.getDefaultAutoSelectFamilyAttemptTimeout(),
  } = options;
  // A non-boolean value is passed on, so that Node throws its own error.
  const isChoice = typeof (options.autoSelectFamily ?? true) === "boolean";
  const own = isChoice ? { ...options, autoSelectFamily: false } : options;
  const isSingle = net.isIP(host) > 0 || family === 4 || family === 6 || localAddress !== undefined;
  fallbacks.delete(socket);
  if (isSingle || !autoSelectFamily || typeof (options.lookup ?? dns.lookup) !== "function") return own;
  const timeoutMs = Math.max(TIMEOUT_MS_MIN, autoSelectFamilyAttemptTimeout);
  const lookup: Lookup = (name, lookupOptions, callback) => {
    (options.lookup ?? dns.lookup)(name, { ...lookupOptions, all: true }, (error, found) => {
      // Node also rejects a custom `lookup` that returns a single address when asked for all.
      const all = (Array.isArray(found) ? found : []) as readonly Partial<LookupAddress>[];
      const [first = all[0], ...rest] = withAlternatingFamilies(all);
      fallbacks.set(socket, { addresses: rest.map(({ address }) => address), timeoutMs });
      // Emit `lookup` for the remaining addresses. Node emits it only for the first.
      const emitRest = (): void => {
        for (const { address, family: kind } of all.slice(1))
          socket.emit("lookup", null, address, kind, name);
      };
      if (error === null) socket.once("lookup", emitRest);
      callback(error, first?.address, first?.family);
    });
  };
  return { ...own, lookup };
}

/**
 * Removes duplicate addresses and alternates between IPv4 and IPv6, starting with the family of the first
 * address.
 */
function withAlternatingFamilies(found: readonly Partial<LookupAddress>[]): readonly LookupAddress[] {
  if (found.length <= 1) return found as readonly LookupAddress[];
  const valid = found.filter(
    ({ address = "", family }, index) =>
      net.isIP(address) > 0 &&
      (family === 4 || family === 6) &&
      found.findIndex((each) => each.address === address) === index,
  ) as readonly LookupAddress[];
  const kind = valid[0]?.family;
  const same = valid.filter(({ family }) => family === kind);
  const different = valid.filter(({ family }) => family !== kind);
  return valid.flatMap((_each, index) =>
    [same.slice(index, index + 1), different.slice(index, index + 1)].flat(),
  );
}

interface ConnectionAttempts {
  readonly instance: ProgramInstance;
  readonly socket: net.Socket & { autoSelectFamilyAttemptedAddresses?: string[] };
  readonly port: number;
  readonly connect: (address: string, callback: (problem: SystemProblem | null) => void) => void;
  /** Called if there were several addresses and all of them failed. */
  readonly fail: (error: Error) => void;
  /** Called when an attempt succeeds, or when the only address fails. */
  readonly end: (problem: SystemProblem | null) => void;
}

export function tryAddresses(
  first: string,
  { instance, socket, port, connect, fail, end }: ConnectionAttempts,
): void {
  const { addresses, timeoutMs } = fallbacks.get(socket) ?? { addresses: [], timeoutMs: 0 };
  const { timers } = instance.machine;
  const errors: Error[] = [];
  if (addresses.length > 0) socket.autoSelectFamilyAttemptedAddresses = [];

  const attempt = (address: string, [next, ...rest]: readonly string[]): void => {
    const about = [address, port, net.isIP(address)] as const;
    let isOver = false;
    const after = (problem: SystemProblem | null, isLate = false): void => {
      if (isOver) return;
      isOver = true;
      if (timer !== null) timers.stop(timer);
      if (problem === null || addresses.length === 0) {
        end(problem);
        return;
      }
      const error = attemptError(problem, address, port);
      errors.push(error);
      if (isLate) socket.emit("connectionAttemptTimeout", ...about);
      else socket.emit("connectionAttemptFailed", ...about, error);
      if (!socket.connecting) return;
      if (next === undefined) {
        fail(allFailed(errors));
        return;
      }
      socket.emit("connectionAttempt", next, port, net.isIP(next));
      if (socket.connecting) attempt(next, rest);
    };
    const dueMs = timers.now().monoMs + timeoutMs;
    const timer =
      next === undefined
        ? null
        : timers.start("mono", dueMs, () => instance.enter(() => after("ETIMEDOUT", true)));
    socket.autoSelectFamilyAttemptedAddresses?.push(`${address}:${port}`);
    connect(address, after);
  };
  attempt(first, addresses);
}

/** Creates the error that Node reports for one failed attempt among several. */
function attemptError(problem: SystemProblem, address: string, port: number): Error {
  const errno = statusOf(problem);
  const code = SYSTEM_ERRORS.get(errno)?.[0] ?? problem;
  const error = new Error(`connect ${code} ${address}:${port}`);
  return Object.assign(error, { errno, code, syscall: "connect", address, port });
}

function allFailed(errors: readonly Error[]): Error {
  return Object.assign(new AggregateError(errors), { code: (errors[0] as NodeJS.ErrnoException).code });
}
