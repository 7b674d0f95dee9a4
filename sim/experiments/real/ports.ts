import { createServer } from "node:net";

/**
 * The start of the port range. It is below the ephemeral range, so that no outgoing connection takes one of
 * the ports by chance.
 */
const FIRST = 15_000;
const COUNT = 15_000;
const TRIES_MAX = 1000;

/** Finds an unused port on 127.0.0.1 that this function has not returned before. */
export async function freePort(): Promise<number> {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const port = FIRST + Math.floor(Math.random() * COUNT);
    if (taken.has(port) || !(await isFree(port))) continue;
    taken.add(port);
    return port;
  }
  throw new Error(`no port of 127.0.0.1 from ${FIRST} to ${FIRST + COUNT - 1} is free`);
}

const taken = new Set<number>();

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}
