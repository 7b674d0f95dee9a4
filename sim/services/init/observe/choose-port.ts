/** Finds which of a program's ports serves the routes under test. */
import { isLoopback } from "../../nodejs/net/addressing.ts";
import type { Client } from "../../workloads/generated-workload.ts";
import { sample, TIMEOUT_MS } from "./caller.ts";
import type { Registered } from "./registered.ts";
import type { Seen } from "./watch-program.ts";

const PROBES_MAX = 12;
const READS_MIN = 3;
const PARAMETER = /\{\{.*?\}\}|:\w+/g;

/**
 * Returns test requests that have no side effects. Express responds to `OPTIONS` on every path that has a
 * route.
 */
function probesFor(requests: readonly Registered[]): Registered[] {
  const reads = requests.filter(({ method, path }) => method === "GET" && path.search(PARAMETER) < 0);
  const others = requests
    .filter((each) => reads.length < READS_MIN && !reads.includes(each))
    .map(({ path }) => ({ method: "OPTIONS", path: path.replaceAll(PARAMETER, "1") }));
  return sample([...reads, ...others], PROBES_MAX);
}

/**
 * Returns the fraction of `probes` that this origin serves. A catch-all response counts only a little, as it
 * may be a login page.
 */
async function shareServed(client: Client, origin: string, probes: readonly Registered[]): Promise<number> {
  async function send(method: string, path: string): Promise<string | undefined> {
    try {
      const signal = client.timeout(TIMEOUT_MS);
      const response = await client.fetch(origin + path, { method, redirect: "manual", signal });
      await response.arrayBuffer();
      const { status, headers } = response;
      return status === 404 || status === 426 ? undefined : `${status} ${headers.get("content-type")}`;
    } catch {
      return undefined;
    }
  }
  let score = 0;
  for (const { method, path } of probes) {
    const answer = await send(method, path);
    if (answer !== undefined) score += answer === (await send(method, "/no-such-path")) ? 0.05 : 1;
  }
  return score / probes.length;
}

/**
 * @returns the best port, or undefined if the program has a localhost-only port that must be exposed first
 */
export async function choosePort(
  client: Client,
  { machine, usual }: { readonly machine: string; readonly usual: number },
  seen: Seen,
  requests: readonly Registered[],
): Promise<number | undefined> {
  const others = [...seen.listening].filter(([port]) => port !== usual);
  const probes = probesFor(requests);
  if (others.length === 0 || probes.length === 0) return usual;
  let best = { port: usual, share: await shareServed(client, `http://${machine}:${usual}`, probes) };
  if (best.share > 0.5) return usual;
  seen.needsExposing = others.some(([, address]) => isLoopback(address ?? ""));
  if (seen.needsExposing) return undefined;
  for (const [port] of others) {
    const share = await shareServed(client, `http://${machine}:${port}`, probes);
    if (share > best.share) best = { port, share };
  }
  return best.port;
}
