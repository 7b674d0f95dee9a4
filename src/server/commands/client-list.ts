/** Formats clients for CLIENT LIST and CLIENT INFO, and parses the filters of CLIENT LIST and CLIENT KILL. */
import { nameOfEndpoint } from "../../cluster/endpoints.ts";
import { type Client, isSubscriber } from "../client.ts";
import type { ServerHost } from "../host.ts";
import { Failure } from "../protocol/reply.ts";
import { optionOf, type Text, wordOf } from "../text.ts";
import { syntaxError } from "./failures.ts";
import { isInteger } from "./numbers.ts";

type ClientFilter = (client: Client) => boolean;

function flagsOf(client: Client): string {
  const { transaction, tracker } = client;
  const flags = [
    isSubscriber(client) ? "P" : "",
    transaction === null ? "" : "x",
    tracker === null ? "" : "t",
    tracker?.isRedirectBroken === true ? "R" : "",
    (tracker?.prefixes ?? null) === null ? "" : "B",
  ].join("");
  return flags === "" ? "N" : flags;
}

export function lineOf({ clock }: ServerHost, client: Client): string {
  const { monoMs } = clock.now();
  const { remote, local, transaction, channels, patterns, shards, library, buffers, writer, tracker } =
    client;
  const { unread, words, input, unwritten, untaken, replies } = buffers;
  const fields: Readonly<Record<string, string | number>> = {
    id: client.id,
    addr: nameOfEndpoint(remote),
    laddr: nameOfEndpoint(local),
    name: wordOf(client.name),
    age: Math.floor((monoMs - client.sinceMs) / 1000),
    idle: Math.floor((monoMs - client.lastMs) / 1000),
    flags: flagsOf(client),
    db: client.database,
    sub: channels.size,
    psub: patterns.size,
    ssub: shards.size,
    multi: transaction === null ? -1 : transaction.commands.length,
    qbuf: unread,
    "qbuf-free": 0,
    "argv-mem": words,
    obl: unwritten,
    oll: replies,
    omem: untaken,
    "tot-mem": input + unwritten + untaken,
    cmd: client.lastCommand.toLowerCase(),
    user: "default",
    redir: tracker?.redirect ?? -1,
    resp: writer.protocol,
    "lib-name": wordOf(library.name),
    "lib-ver": wordOf(library.version),
  };
  return Object.entries(fields)
    .map(([name, value]) => `${name}=${value}`)
    .join(" ");
}

const TYPES: Readonly<Record<string, ClientFilter>> = {
  normal: (client) => !isSubscriber(client),
  pubsub: isSubscriber,
  // Nodes do not connect to each other as clients, so the replication types match nothing.
  master: () => false,
  replica: () => false,
  slave: () => false,
};

function ofType(name: Text): ClientFilter {
  const matches = TYPES[wordOf(name).toLowerCase()];
  if (matches === undefined) throw new Failure(`ERR Unknown client type '${wordOf(name)}'`);
  return matches;
}

export function listedBy([, , option, ...values]: readonly Text[]): ClientFilter {
  if (option === undefined) return () => true;
  const [first] = values;
  if (optionOf(option) === "TYPE" && first !== undefined && values.length === 1) return ofType(first);
  if (optionOf(option) !== "ID" || values.length === 0) throw syntaxError();
  if (!values.every(isInteger)) throw new Failure("ERR Invalid client ID");
  const ids = new Set(values.map(wordOf));
  return ({ id }) => ids.has(String(id));
}

const FILTERS: Readonly<Record<string, (value: Text, self: Client) => ClientFilter>> = {
  ID(value) {
    if (!isInteger(value) || Number(wordOf(value)) < 1) {
      throw new Failure("ERR client-id should be greater than 0");
    }
    return ({ id }) => String(id) === wordOf(value);
  },
  TYPE: ofType,
  USER(value) {
    if (wordOf(value) !== "default") throw new Failure(`ERR No such user '${wordOf(value)}'`);
    return () => true;
  },
  ADDR:
    (value) =>
    ({ remote }) =>
      nameOfEndpoint(remote) === wordOf(value),
  LADDR:
    (value) =>
    ({ local }) =>
      nameOfEndpoint(local) === wordOf(value),
  SKIPME(value, self) {
    const answer = optionOf(value);
    if (answer !== "YES" && answer !== "NO") throw syntaxError();
    return (client) => answer === "NO" || client !== self;
  },
};

/**
 * Parses the filters of CLIENT KILL. A client must match all of them. If a filter is repeated, the last one
 * wins. @throws Failure
 */
export function killedBy(self: Client, words: readonly Text[]): ClientFilter {
  const filters = new Map([["SKIPME", (client: Client) => client !== self]]);
  for (let at = 2; at < words.length; at += 2) {
    const name = optionOf(words[at] as Text);
    const value = words[at + 1];
    const filter = FILTERS[name];
    if (filter === undefined || value === undefined) throw syntaxError();
    filters.set(name, filter(value, self));
  }
  return (client) => [...filters.values()].every((matches) => matches(client));
}
