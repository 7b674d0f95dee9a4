/** Error replies, with the same wording as in Redis, because clients match on it. */
import { CacheError, messageOf } from "../../base/errors.ts";
import { Failure } from "../protocol/reply.ts";

/**
 * The cluster did not acknowledge a command. Other failures, such as WRONGTYPE, are results of commands that
 * have executed.
 */
export class StoreFailure extends Failure {}

/** Some or all of the command's writes may have taken effect. */
export class UncertainFailure extends StoreFailure {}

export const syntaxError = (): Failure => new Failure("ERR syntax error");
export const notAnInteger = (): Failure => new Failure("ERR value is not an integer or out of range");
export const wrongType = (): Failure =>
  new Failure("WRONGTYPE Operation against a key holding the wrong kind of value");

export function wrongArity(name: string): Failure {
  return new Failure(`ERR wrong number of arguments for '${name.toLowerCase()}' command`);
}

export function invalidExpiry(name: string): Failure {
  return new Failure(`ERR invalid expire time in '${name.toLowerCase()}' command`);
}

/**
 * Converts an error to a Redis error reply. CLUSTERDOWN means that nothing happened, so programs may retry,
 * and Redis Cluster clients do so automatically. UNCERTAIN, which Redis does not have, means that the command
 * may have taken effect.
 */
export function failureOf(error: unknown): Failure {
  if (error instanceof Failure) return error;
  if (!(error instanceof CacheError)) {
    return new Failure(`ERR ${messageOf(error)}`);
  }
  const { code, message } = error;
  if (code === "unavailable" || code === "connection-reset" || code === "stopped") {
    return new StoreFailure(`CLUSTERDOWN The cluster is down: ${message}`);
  }
  if (code === "indeterminate") return new UncertainFailure(`UNCERTAIN ${message}`);
  if (code === "store-full") {
    return new StoreFailure(`OOM command not allowed when used memory > 'maxmemory': ${message}`);
  }
  return new StoreFailure(`ERR ${message}`);
}

/** Returns the result of `work`, or the error reply for what it throws. */
export function orFailure<Result>(work: () => Result): Result | Failure {
  try {
    return work();
  } catch (error) {
    return failureOf(error);
  }
}
