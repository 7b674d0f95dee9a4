/**
 * The servers that must all give the replies of a recorded conversation: ours, and the real Redis if it is
 * installed.
 */
import { hasRecordedRedis, startRedis } from "./redis-server.ts";
import { serveCluster } from "./served-cluster.ts";

export interface ComparedServer {
  readonly ports: readonly number[];
  stop(): Promise<unknown>;
}

async function realRedis(): Promise<ComparedServer> {
  const redis = await startRedis();
  return { ports: [redis.port], stop: () => redis.stop() };
}

export const comparedServers: readonly (readonly [name: string, start: () => Promise<ComparedServer>])[] = [
  ["one node", () => serveCluster(1)],
  ["three nodes", () => serveCluster(3)],
  ...(hasRecordedRedis ? [["redis-server", realRedis] as const] : []),
];
