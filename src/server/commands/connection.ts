import { type Client, isSubscriber, resetClient } from "../client.ts";
import type { ServerHost } from "../host.ts";
import { Failure, OK, Pairs, type Reply, type Status } from "../protocol/reply.ts";
import type { ProtocolVersion } from "../protocol/reply-writer.ts";
import { optionOf, type Text, wordOf } from "../text.ts";
import { syntaxError, wrongArity } from "./failures.ts";
import { countOf, isInteger } from "./numbers.ts";
import { action, type PlainCommands } from "./plain-command.ts";
import { REDIS_VERSION } from "../redis-version.ts";

const PONG: Status = { status: "PONG" };

function authenticate(host: ServerHost, client: Client, user: Text, password: Text): void {
  if (!host.isPassword(user, password)) {
    throw new Failure("WRONGPASS invalid username-password pair or user is disabled.");
  }
  client.isTrusted = true;
}

function hello(host: ServerHost, client: Client, [, version, ...options]: readonly Text[]): Reply {
  if (version !== undefined && !isInteger(version)) {
    throw new Failure("ERR Protocol version is not an integer or out of range");
  }
  const protocol = version === undefined ? client.writer.protocol : Number(wordOf(version));
  if (protocol !== 2 && protocol !== 3) throw new Failure("NOPROTO unsupported protocol version");
  let name: Text | null = null;
  for (let at = 0; at < options.length; at++) {
    const option = optionOf(options[at] as Text);
    if (option === "AUTH" && at + 2 < options.length) {
      authenticate(host, client, options[++at] as Text, options[++at] as Text);
    } else if (option === "SETNAME" && at + 1 < options.length) name = requireName(options[++at] as Text);
    else throw new Failure(`ERR Syntax error in HELLO option '${wordOf(options[at] as Text)}'`);
  }
  if (!client.isTrusted) {
    throw new Failure(
      "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> " +
        "option can be used to authenticate the client and select the RESP protocol version at the same time",
    );
  }
  if (name !== null) client.name = name;
  client.writer.protocol = protocol satisfies ProtocolVersion;
  return new Pairs([
    ["server", "redis"],
    ["version", REDIS_VERSION],
    ["proto", protocol],
    ["id", client.id],
    ["mode", "standalone"],
    ["role", "master"],
    ["modules", []],
  ]);
}

/** Validates a client name. Spaces are not allowed because they separate the fields of CLIENT LIST. */
export function requireName(name: Text): Text {
  if (/^[!-~]*$/.test(wordOf(name))) return name;
  throw new Failure("ERR Client names cannot contain spaces, newlines or special characters.");
}

/** Parses a database index. @throws Failure if it is out of range */
export function databaseOf({ databases }: ServerHost, index: Text): number {
  const database = countOf(index);
  if (database < 0 || database >= databases) throw new Failure("ERR DB index is out of range");
  return database;
}

export const CONNECTION: PlainCommands = {
  PING: {
    arity: -1,
    isAllowedWhileSubscribed: true,
    run(_host, client, words) {
      if (words.length > 2) throw wrongArity("ping");
      if (isSubscriber(client) && client.writer.protocol === 2) return ["pong", words[1] ?? ""];
      return words[1] ?? PONG;
    },
  },
  ECHO: { arity: 2, run: (_host, _client, [, text = ""]) => text },
  QUIT: {
    arity: -1,
    isAllowedBeforeAuth: true,
    isImmediate: true,
    isAllowedWhileSubscribed: true,
    run(_host, client) {
      client.quit();
      return OK;
    },
  },
  RESET: {
    arity: 1,
    isAllowedBeforeAuth: true,
    isImmediate: true,
    isAllowedWhileSubscribed: true,
    run({ messages, monitors, tracking, requiresPassword }, client) {
      messages.forget(client);
      monitors.delete(client);
      tracking.end(client);
      resetClient(client, !requiresPassword);
      return { status: "RESET" };
    },
  },
  HELLO: { arity: -1, isAllowedBeforeAuth: true, run: hello },
  AUTH: {
    arity: -2,
    isAllowedBeforeAuth: true,
    run(host, client, words) {
      if (words.length > 3) throw syntaxError();
      if (words.length === 2 && !host.requiresPassword) {
        throw new Failure(
          "ERR AUTH <password> called without any password configured for the default user. Are you sure your " +
            "configuration is correct?",
        );
      }
      const [user, password] = words.length === 2 ? ["default", words[1]] : [words[1], words[2]];
      authenticate(host, client, user as Text, password as Text);
      return OK;
    },
  },
  SELECT: action(2, (host, client, [, index = ""]) => {
    client.database = databaseOf(host, index);
  }),
};
