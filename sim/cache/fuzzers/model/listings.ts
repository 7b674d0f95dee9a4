/** A node that has missed some writes lists the keys of a cluster that is compared with a model, and others are silent in turn. */
import { type Cache, UnavailableError } from "../../../../src/index.ts";
import type { Draw } from "../../../engine/kernel/draw.ts";
import { must } from "../../workload/api/api-call.ts";
import { KEPT_MS } from "./one-key.ts";
import { hasPrimary, recover } from "./recovery.ts";
import { drawNode, newName, partOf, reachable, type Session } from "./session.ts";

const NEW_KEYS = 3;
/** A page waits so long for a silent node, and for as long as some messages take. */
const PAGE_MS = 10;
const PAGE_MESSAGES = 8;

function silence({ cluster }: Session, node: string | null): void {
  cluster.linkDelays = node === null ? null : (from, to) => (from === node || to === node ? [] : [0]);
}

/** Resolves with null if too few nodes answered for a page. */
async function listInPages(
  session: Session,
  cache: Cache,
  silentAt: (page: number) => string | null,
): Promise<readonly string[] | null> {
  const { namespace, latencyMs } = session.world;
  const options = { namespace, count: 1, deadlineMs: PAGE_MS + PAGE_MESSAGES * latencyMs };
  const keys: string[] = [];
  try {
    for (let from: number | null = 0, page = 0; from !== null; page++) {
      silence(session, silentAt(page));
      const { keys: some, next } = await cache.listKeys({ ...options, from });
      keys.push(...some);
      from = next;
    }
    return keys;
  } catch (error) {
    if (error instanceof UnavailableError) return null;
    throw error;
  } finally {
    silence(session, null);
  }
}

/** Nodes still have what they told the listing before, which had none of the new keys. */
export async function listAgain(session: Session, draw: Draw): Promise<string | null> {
  const { world, cluster, trail } = session;
  if (world.replication < 3 || hasPrimary(session) || world.room === "tight") return null;
  await recover(session);
  const reader = drawNode(session, draw);
  const others = reachable(session).filter((node) => node !== reader.self);
  const writer = partOf(session, cluster.cacheOf(draw.pick("writer", others)));
  const keys = Array.from({ length: 2 * NEW_KEYS }, () => newName(session, "listed"));
  const write = (some: readonly string[]) => Promise.all(some.map((key) => writer.set(key, 0, KEPT_MS)));
  await write(keys.slice(0, NEW_KEYS));
  await listInPages(session, reader, () => null);
  trail.push(`${reader.self} lists the keys, misses writes, and lists them again`);
  silence(session, reader.self);
  await write(keys.slice(NEW_KEYS));
  const listed = await listInPages(session, reader, (page) => draw.at(page).pick("silent", others));
  const missing = keys.find((key) => listed?.includes(key) === false);
  must(missing === undefined, `"${missing}" had a value, and was on no page of ${reader.self}`);
  await Promise.all(keys.map((key) => writer.delete(key)));
  await recover(session);
  return "all hear each other again";
}
