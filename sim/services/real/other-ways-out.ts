/**
 * Blocks UDP and DNS queries from leaving this computer, so that a program under test cannot reach a real
 * service by accident. The simulator forwards only connections.
 */
import dgram, { type SocketOptions } from "node:dgram";
import dns from "node:dns";
import { isLoopback, systemError } from "./addresses.ts";

type Callback = (...args: unknown[]) => void;

/** @param find resolves a machine name to its addresses */
export function closeOtherWaysOut(find: (host: string) => Promise<readonly string[]>): void {
  keepDatagrams();
  const answers = (name: string) => async (host: string) => {
    if (name === "resolve" || name === "resolve4") return find(host);
    throw systemError("ENOTFOUND", `query${name.replace(/^resolve/, "")}`, host);
  };
  for (const name of Object.keys(dns).filter((each) => /^(?:resolve|reverse)/.test(each))) {
    const answer = answers(name);
    const called = (host: string, ...more: unknown[]): void => {
      const callback = more.at(-1) as Callback;
      answer(host).then(
        (found) => callback(null, found),
        (error: unknown) => callback(error),
      );
    };
    Object.assign(dns, { [name]: called });
    Object.assign(dns.Resolver.prototype, { [name]: called });
    Object.assign(dns.promises, { [name]: answer });
    Object.assign(dns.promises.Resolver.prototype, { [name]: answer });
  }
}

/**
 * Restricts UDP to loopback by replacing `lookup`, which a socket calls for every address that it binds or
 * sends to.
 */
function keepDatagrams(): void {
  const { createSocket } = dgram;
  const lookup = (host: string, _family: unknown, callback: Callback): void => {
    const address = host === "localhost" ? "127.0.0.1" : host;
    if (isLoopback(host) || host === "::") callback(null, address, address.includes(":") ? 6 : 4);
    else callback(systemError("ENETUNREACH", "send", host));
  };
  Object.assign(dgram, {
    createSocket: (options: SocketOptions | SocketOptions["type"], listener?: () => void) =>
      createSocket(
        { ...(typeof options === "string" ? { type: options } : options), lookup: lookup as never },
        listener,
      ),
  });
}
