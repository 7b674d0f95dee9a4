import type { LookupAddress } from "node:dns";
import type { Conversation, Place } from "../conversation.ts";

/** Names and addresses that this computer knows by itself; no other is asked. */
const lookup = ({ dns, note }: Place, ...args: readonly unknown[]): Promise<void> =>
  new Promise((resolve) => {
    const told = (error: Error | null, address: string | LookupAddress[], family: number): void => {
      note("lookup", JSON.stringify(args), error, address, family);
      resolve();
    };
    try {
      (dns.lookup as (...args: readonly unknown[]) => void)(...args, told);
    } catch (error) {
      note("lookup", "refused", error);
      resolve();
    }
  });

export const dnsConversations: Readonly<Record<string, Conversation>> = {
  "addresses are their own answer": async (place) => {
    await lookup(place, "127.0.0.1");
    await lookup(place, "127.0.0.1", { all: true });
    await lookup(place, "::1");
    await lookup(place, "10.1.2.3", 4);
  },

  "this computer's own name": async (place) => {
    await lookup(place, "localhost", 4);
    await lookup(place, "LOCALHOST", 4);
    await lookup(place, "localhost", { family: "IPv4" });
    await lookup(place, "localhost", { family: 4, all: true });
  },

  "no name": async (place) => {
    await lookup(place, "");
    await lookup(place, "", { all: true });
    await lookup(place, null, { family: 6 });
  },

  "as promises": async ({ dns, note }) => {
    note("lookup", "address", await dns.promises.lookup("127.0.0.1"));
    note("lookup", "name", await dns.promises.lookup("localhost", { family: 4 }));
    note("lookup", "all", await dns.promises.lookup("localhost", { family: 4, all: true }));
  },

  "a function of one's own": async ({ net, note }) => {
    const server = net.createServer((socket) => socket.end());
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { port } = server.address() as { port: number };
    const client = net.connect({
      host: "shop.example",
      port,
      family: 4,
      lookup(host, options, told) {
        note("client", "asked for", host, options.family);
        told(null, "127.0.0.1", 4);
      },
    });
    client.on("lookup", (...args: unknown[]) => note("client", "lookup", ...args));
    client.resume();
    await new Promise((resolve) => client.once("close", resolve));
    await new Promise((resolve) => server.close(resolve));
  },

  "a name with several addresses": async ({ net, note }) => {
    const server = net.createServer((socket) => socket.end());
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { port } = server.address() as { port: number };
    const meet = async (...addresses: readonly string[]): Promise<void> => {
      const client = net.connect({
        host: "shop.example",
        port,
        lookup(_host, options, told) {
          note("client", "all", options.all);
          told(
            null,
            addresses.map((address) => ({ address, family: address.includes(":") ? 6 : 4 })),
          );
        },
      });
      for (const event of ["lookup", "connectionAttempt", "connectionAttemptFailed"]) {
        client.on(event, (...args: unknown[]) => note("client", event, ...args));
      }
      client.on("connect", () => note("client", "connected to", client.remoteAddress));
      client.on("error", (error) => {
        const { code, errors } = error as Partial<AggregateError> & { readonly code: string };
        note("client", "error", error.name, code, errors?.map(String));
      });
      client.resume();
      await new Promise((resolve) => client.once("close", resolve));
    };
    await meet("127.0.0.1");
    await meet("127.0.0.2", "127.0.0.1");
    await meet("127.0.0.2");
    await meet("127.0.0.2", "127.0.0.3", "127.0.0.4");
    await meet("127.0.0.2", "127.0.0.2", "::1", "nowhere");
    await new Promise((resolve) => server.close(resolve));
  },

  "a function that a program puts into the module": async ({ dns, net, note }) => {
    const server = net.createServer((socket) => socket.end());
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { lookup } = dns;
    dns.lookup = ((host: string, _options: object, told: (...found: unknown[]) => void) => {
      note("client", "asked for", host);
      told(null, [{ address: "127.0.0.1", family: 4 }]);
    }) as typeof lookup;
    const client = net.connect({ host: "shop.example", port: (server.address() as { port: number }).port });
    client.resume();
    await new Promise((resolve) => client.once("close", resolve));
    dns.lookup = lookup;
    await new Promise((resolve) => server.close(resolve));
  },

  "a look-up that gives one address where all are asked for": async ({ net, note }) => {
    const client = net.connect({
      host: "shop.example",
      port: 9,
      lookup: (_host, _options, told) => told(null, "127.0.0.1", 4),
    });
    const error = await new Promise((resolve) => client.once("error", resolve));
    note("client", "error", error);
  },
};
