/**
 * Conformance tests for every implementation of `Sockets`. The tests wait only for events and never for a
 * duration, so they run both on real sockets and in virtual time.
 */
import { describe, expect, it } from "vitest";
import {
  type Connection,
  type Endpoint,
  type Listener,
  SocketError,
  type Sockets,
} from "../../src/cluster/sockets.ts";

/** The sockets of a server and of a client, which may be on the same machine. */
export interface SocketsHarness {
  readonly server: Sockets;
  /** The address on which the server listens and to which the client connects. */
  readonly host: string;
  readonly client: Sockets;
}

export interface SocketsConformance {
  /** Runs one test to its end, on new or reused machines. Time must advance while the test waits. */
  readonly run: (converse: (registry: SocketsHarness) => Promise<void>) => Promise<void>;
  /**
   * Whether the peer sees a reset when a connection is destroyed, rather than an orderly end. True by
   * default.
   */
  readonly tellsResets?: boolean;
}

/** One side of a connection, which records every event that it receives. */
class Side {
  readonly connection: Connection;
  readonly told: string[] = [];
  problem: SocketError | null = null;
  received = 0;
  private text = "";
  private readonly waiting: { readonly isMet: () => boolean; readonly resolve: () => void }[] = [];

  /**
   * @param endsItself whether this side closes as soon as the peer ends, which is the default without an
   * `onEnd` handler
   */
  constructor(connection: Connection, endsItself = true) {
    this.connection = connection;
    connection.open({
      onBytes: (bytes) => {
        this.received += bytes.length;
        if (bytes.length < 1000) this.text += new TextDecoder().decode(bytes);
        this.note("bytes");
      },
      onDrain: () => this.note("drain"),
      ...(!endsItself && { onEnd: () => this.note("end") }),
      onClose: (problem) => {
        this.problem = problem;
        this.note("close");
      },
    });
  }

  say(text: string): boolean {
    return this.connection.write(new TextEncoder().encode(text));
  }

  hears(text: string): Promise<void> {
    return this.until(() => this.text === text);
  }

  isTold(what: string): Promise<void> {
    return this.until(() => this.told.includes(what));
  }

  until(isMet: () => boolean): Promise<void> {
    if (isMet()) return Promise.resolve();
    return new Promise((resolve) => this.waiting.push({ isMet, resolve }));
  }

  private note(what: string): void {
    if (this.told.at(-1) !== what) this.told.push(what);
    for (const { isMet, resolve } of this.waiting) if (isMet()) resolve();
  }
}

interface Pair {
  readonly near: Side;
  readonly far: Side;
  readonly listener: Listener;
}

async function accepting(sockets: Sockets, host: string) {
  let accept: (connection: Connection) => void = () => {};
  const accepted = new Promise<Connection>((resolve) => {
    accept = resolve;
  });
  // The accept callback must take the connection at once. Incoming data is buffered until the connection is
  // opened.
  const listener = await sockets.listen({ host, port: 0 }, (connection) => accept(connection));
  return { listener, accepted };
}

async function connected({ server, client, host }: SocketsHarness, endsItself = true): Promise<Pair> {
  let far: Side | null = null;
  let taken: () => void = () => {};
  const isTaken = new Promise<void>((resolve) => {
    taken = resolve;
  });
  const listener = await server.listen({ host, port: 0 }, (connection) => {
    far = new Side(connection, endsItself);
    taken();
  });
  const near = new Side(await client.connect({ host, port: listener.endpoint.port }), endsItself);
  await isTaken;
  return { near, far: far as unknown as Side, listener };
}

async function codeOf(failing: Promise<unknown>): Promise<string> {
  try {
    await failing;
  } catch (error) {
    if (error instanceof SocketError && error.message.length > 0) return error.code;
    throw error;
  }
  return "none";
}

export function describeSockets(name: string, { run, tellsResets = true }: SocketsConformance): void {
  const conversation = (title: string, converse: (registry: SocketsHarness) => Promise<void>): void => {
    it(title, () => run(converse));
  };

  describe(`Sockets conformance of ${name}`, () => {
    conversation("delivers data in order in both directions", async (registry) => {
      const { near, far, listener } = await connected(registry);
      near.say("one ");
      near.say("two");
      await far.hears("one two");
      far.say("three");
      await near.hears("three");
      near.connection.end();
      await Promise.all([near.isTold("close"), far.isTold("close")]);
      expect([near.problem, far.problem]).toEqual([null, null]);
      await listener.close();
    });

    conversation("reports the remote address and port", async (registry) => {
      const { near, far, listener } = await connected(registry);
      expect(near.connection.remote).toEqual({ host: registry.host, port: listener.endpoint.port });
      expect(far.connection.remote.port).toBeGreaterThan(0);
      expect(await registry.server.resolve(far.connection.remote.host)).toEqual([far.connection.remote.host]);
      near.connection.end();
      await far.isTold("close");
      await listener.close();
    });

    conversation(
      "buffers data that arrives before the connection is opened for reading",
      async ({ server, client, host }) => {
        const { listener, accepted } = await accepting(server, host);
        const connection = await client.connect({ host, port: listener.endpoint.port });
        const far = await accepted;
        far.write(new TextEncoder().encode("welcome"));
        far.end();
        const near = new Side(connection, false);
        await near.hears("welcome");
        await near.isTold("end");
        near.connection.end();
        await near.isTold("close");
        expect(near.problem).toBeNull();
        await listener.close();
      },
    );

    conversation("keeps one direction open after the other has ended", async (registry) => {
      const { near, far, listener } = await connected(registry, false);
      near.say("question");
      near.connection.end();
      await far.isTold("end");
      far.say("answer");
      await near.hears("answer");
      far.connection.end();
      await Promise.all([near.isTold("close"), far.isTold("close")]);
      expect(near.told.filter((what) => what !== "drain")).toEqual(["bytes", "end", "close"]);
      expect([near.problem, far.problem]).toEqual([null, null]);
      await listener.close();
    });

    conversation("applies backpressure while the reader is paused", async (registry) => {
      const { near, far, listener } = await connected(registry);
      far.connection.pause();
      const part = new Uint8Array(262_144);
      let written = 0;
      while (near.connection.write(part)) written += part.length;
      written += part.length;
      expect(near.connection.waitingBytes).toBeGreaterThan(0);
      far.connection.resume();
      await near.isTold("drain");
      expect(near.connection.waitingBytes).toBe(0);
      await far.until(() => far.received === written);
      near.connection.end();
      await far.isTold("close");
      await listener.close();
    });

    conversation("closes both sides when a connection is destroyed", async (registry) => {
      const { near, far, listener } = await connected(registry);
      near.say("hello");
      await far.hears("hello");
      near.connection.destroy();
      await Promise.all([near.isTold("close"), far.isTold("close")]);
      expect(near.problem).toBeNull();
      if (tellsResets) expect(far.problem?.code).toBe("reset");
      expect(near.say("too late")).toBe(true);
      near.connection.end();
      near.connection.destroy();
      expect(near.told.filter((what) => what === "close")).toHaveLength(1);
      await listener.close();
    });

    conversation(
      'fails with "refused" for a closed port and "unknown-host" for an unknown name',
      async ({ server, client, host }) => {
        const { listener } = await accepting(server, host);
        const endpoint: Endpoint = { host, port: listener.endpoint.port };
        await listener.close();
        expect(await codeOf(client.connect(endpoint))).toBe("refused");
        expect(await codeOf(client.resolve("nobody.invalid"))).toBe("unknown-host");
      },
    );

    conversation(
      "rejects listening on a used port, and allows it once the port is free",
      async ({ server, host }) => {
        const { listener } = await accepting(server, host);
        const { endpoint } = listener;
        expect(endpoint.host).toBe(host);
        expect(await codeOf(server.listen(endpoint, (connection) => connection.destroy()))).toBe(
          "address-in-use",
        );
        await listener.close();
        const again = await server.listen(endpoint, (connection) => connection.destroy());
        expect(again.endpoint).toEqual(endpoint);
        await again.close();
      },
    );

    conversation("keeps existing connections open after the listener closes", async (registry) => {
      const { near, far, listener } = await connected(registry);
      await listener.close();
      near.say("still here");
      await far.hears("still here");
      far.connection.end();
      await near.isTold("close");
    });
  });
}
