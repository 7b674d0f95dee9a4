import { describe } from "../base/names.ts";
import { invalid } from "../node/resolve-options.ts";
import type { Endpoint } from "./sockets.ts";

const PORT_MAX = 65_535;

/** Formats an endpoint as `10.0.0.7:7400` or `[::1]:7400`. */
export function nameOfEndpoint({ host, port }: Endpoint): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * Parses `host:port`, `host`, `[::1]:port`, or just a port.
 * @param option the option's name, for error messages
 * @throws InvalidArgumentError
 */
export function readEndpoint(
  option: string,
  given: unknown,
  usual: { readonly host?: string; readonly port?: number },
): Endpoint {
  const text = typeof given === "number" ? String(given) : given;
  const expected = 'an address, such as "10.0.0.7:7400" or "cache.internal:7400"';
  if (typeof text !== "string" || text.trim() === "") throw invalid(option, describe(given), expected);
  const [, bracketed, plain, digits] =
    /^(?:\[([\da-f:.]+)\]|([^:[\]\s/]+))(?::(\d+))?$/i.exec(text.trim()) ?? [];
  const isPort = bracketed === undefined && digits === undefined && /^\d+$/.test(plain ?? "");
  const host = isPort ? usual.host : (bracketed ?? plain);
  const port = isPort ? Number(plain) : digits === undefined ? usual.port : Number(digits);
  if (host === undefined) throw invalid(option, `"${text}"`, expected);
  if (port === undefined) throw invalid(option, `"${text}"`, `${expected}: it has no port`);
  if (port > PORT_MAX) throw invalid(option, `"${text}"`, `a port from 0 to ${PORT_MAX}`);
  return { host, port };
}

export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || /^127(?:\.\d+){1,3}$/.test(host);
}
