/** Simulates `dns.lookupService`, which maps an address to a host name and a port to a service name. */
import dns from "node:dns";
import { isIP } from "node:net";
import type { ProgramInstance } from "../program-instance.ts";
import { lookupError } from "../net/system-errors.ts";
import { machineNameOf } from "./resolver.ts";

type Callback = (error: Error | null, hostname?: string, service?: string) => void;

/** Well-known ports that most operating systems list. */
const SERVICES: Readonly<Record<number, string>> = {
  21: "ftp",
  22: "ssh",
  25: "smtp",
  53: "domain",
  80: "http",
  110: "pop3",
  443: "https",
  3306: "mysql",
  5432: "postgresql",
  6379: "redis",
};
const PORT_MAX = 65_535;

function isPort(port: unknown): boolean {
  if (typeof port !== "number" && (typeof port !== "string" || port.trim() === "")) return false;
  return Number.isInteger(Number(port)) && Number(port) >= 0 && Number(port) <= PORT_MAX;
}

type Real = (...args: readonly unknown[]) => object;

export function createServiceLookup(
  instance: ProgramInstance,
): Record<"lookupService" | "lookupServiceLater", Real> {
  function find(address: string, port: number, callback: Callback): void {
    const hostname = machineNameOf(instance, address);
    process.nextTick(() => {
      if (hostname === null) callback(lookupError("getnameinfo", "ENOTFOUND", address));
      else callback(null, hostname, SERVICES[port] ?? String(port));
    });
  }

  return {
    lookupService(...args) {
      const [address, port, callback] = args;
      // Pass invalid arguments to Node, so that it throws its usual errors.
      if (args.length !== 3 || !isValidAddress(address, port) || typeof callback !== "function") {
        return (dns.lookupService as unknown as Real)(...args);
      }
      find(address as string, Number(port), callback as Callback);
      return {};
    },
    lookupServiceLater(...args) {
      const [address, port] = args;
      if (args.length !== 2 || !isValidAddress(address, port))
        return (dns.promises.lookupService as Real)(...args);
      return new Promise((resolve, reject) => {
        find(address as string, Number(port), (error, hostname, service) => {
          if (error === null) resolve({ hostname, service });
          else reject(error);
        });
      });
    },
  };
}

function isValidAddress(address: unknown, port: unknown): boolean {
  return isIP(address as string) > 0 && isPort(port);
}
