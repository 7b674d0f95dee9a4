import dgram from "node:dgram";
import { once } from "node:events";
import type { Conversation, Place } from "../conversation.ts";

/** What comes of a call: its result, or why it is refused. */
async function note({ note }: Place, what: string, call: () => unknown): Promise<void> {
  try {
    note("names", what, await call());
  } catch (error) {
    note("names", `${what} refused`, error);
  }
}

const nothing = (): void => {};

/** Name servers and look-ups, as far as nobody else is asked. */
export const nameConversations: Readonly<Record<string, Conversation>> = {
  "which servers are asked": async (place) => {
    const { dns } = place;
    const resolver = new dns.Resolver({ timeout: 100, tries: 2 });
    for (const servers of [
      ["127.0.0.2", "127.0.0.3:53", "127.0.0.4:1053"],
      ["::1", "[::1]:5353"],
      [],
      ["nowhere"],
      ["127.0.0.2", 7],
      "127.0.0.2",
    ]) {
      await note(place, "set", () => resolver.setServers(servers as string[]));
      await note(place, "get", () => resolver.getServers());
    }
    dns.promises.setServers(["127.0.0.5"]);
    await note(place, "promises", () => dns.promises.getServers());
  },

  "a question that is called off": async (place) => {
    // It hears questions, and answers none.
    const silent = dgram.createSocket("udp4").bind(0, "127.0.0.1");
    await once(silent, "listening");
    const resolver = new place.dns.promises.Resolver();
    resolver.setServers([`127.0.0.1:${silent.address().port}`]);
    const asked = note(place, "asked", () => resolver.resolve4("shop.example"));
    await note(place, "set too early", () => resolver.setServers(["127.0.0.1"]));
    resolver.cancel();
    await asked;
    await note(place, "set", () => resolver.setServers(["127.0.0.1"]));
    silent.close();
  },

  "questions that are refused": async (place) => {
    const { dns } = place;
    await note(place, "no name", () => dns.resolve4(undefined as never, nothing));
    await note(place, "no callback", () => dns.resolve4("a", undefined as never));
    await note(place, "no type", () => dns.resolve("a", "ODD" as never, nothing));
    await note(place, "a number as type", () => dns.resolve("a", 7 as never, nothing));
    await note(place, "promised, no type", () => dns.promises.resolve("a", "ODD"));
    await note(place, "no address", () => dns.promises.reverse("shop.example"));
    await note(place, "tries", () => new dns.Resolver({ tries: 0 }));
    await note(place, "own address", () => new dns.Resolver().setLocalAddress("127.0.0.1", "127.0.0.2"));
    await note(place, "service", () => dns.lookupService("shop.example", 80, nothing));
    await note(place, "service without a port", () => dns.promises.lookupService("127.0.0.1", -1));
  },

  "options that are refused": async (place) => {
    const { dns } = place;
    for (const options of [
      { family: 5 },
      { hints: 100_000 },
      { hints: "all" },
      { all: "yes" },
      { verbatim: 1 },
      { order: "odd" },
      "odd",
      9,
    ]) {
      await note(place, "callback", () => dns.lookup("localhost", options as object, nothing));
      await note(place, "promise", () => dns.promises.lookup("localhost", options as object));
    }
    await note(place, "order", () => dns.setDefaultResultOrder("odd" as never));
  },
};
