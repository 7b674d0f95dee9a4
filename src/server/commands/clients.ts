import { nameOfEndpoint } from "../../cluster/endpoints.ts";
import type { Client } from "../client.ts";
import type { ServerHost } from "../host.ts";
import { Failure, OK, type Reply, Verbatim } from "../protocol/reply.ts";
import { optionOf, type Text, wordOf } from "../text.ts";
import { killedBy, lineOf, listedBy } from "./client-list.ts";
import { requireName } from "./connection.ts";
import { syntaxError } from "./failures.ts";
import { countOf } from "./numbers.ts";
import { action, type PlainCommands } from "./plain-command.ts";
import { timeoutMsOf } from "./server-commands.ts";
import { withSubcommands } from "./subcommands.ts";
import { TRACKING } from "./tracking.ts";

function kill(host: ServerHost, client: Client, words: readonly Text[]): Reply {
  const [, , address] = words;
  const isOld = words.length === 3;
  const matches = isOld
    ? ({ remote }: Client) => nameOfEndpoint(remote) === wordOf(address as Text)
    : killedBy(client, words);
  const found = [...host.clients.values()].filter(matches);
  // A client that kills itself still receives the reply before it is disconnected.
  for (const each of found)
    if (each === client) each.quit();
    else each.kill();
  if (!isOld) return found.length;
  if (found.length === 0) throw new Failure("ERR No such client");
  return OK;
}

/**
 * For each CLIENT REPLY mode, the number of replies to suppress, including the reply to CLIENT REPLY itself.
 */
const REPLIES_TO_SKIP: Readonly<Record<string, (before: number) => number>> = {
  ON: () => 0,
  OFF: () => Number.POSITIVE_INFINITY,
  SKIP: (before) => Math.max(before, 2),
};

function wrongCount(name: string): Failure {
  return new Failure(`ERR unknown subcommand or wrong number of arguments for '${name}'. Try CLIENT HELP.`);
}

const IGNORED_SWITCH = action(3, (_host, _client, [, , word = ""]) => {
  if (!/^O(?:N|FF)$/.test(optionOf(word))) throw syntaxError();
});

export const CLIENTS: PlainCommands = {
  CLIENT: withSubcommands("CLIENT", {
    ID: { arity: 2, run: (_host, client) => client.id },
    GETNAME: { arity: 2, run: (_host, { name }) => (name === "" ? null : name) },
    SETNAME: action(3, (_host, client, [, , name = ""]) => {
      client.name = requireName(name);
    }),
    SETINFO: action(4, (_host, client, [, , field = "", value = ""]) => {
      const { library } = client;
      if (optionOf(field) === "LIB-NAME") client.library = { ...library, name: requireName(value) };
      else if (optionOf(field) === "LIB-VER") client.library = { ...library, version: requireName(value) };
      else throw new Failure(`ERR Unrecognized option '${wordOf(field)}'`);
    }),
    INFO: { arity: 2, run: (host, client) => new Verbatim("txt", `${lineOf(host, client)}\n`) },
    LIST: {
      arity: -2,
      run(host, _client, words) {
        const listed = [...host.clients.values()].filter(listedBy(words));
        return new Verbatim("txt", listed.map((client) => `${lineOf(host, client)}\n`).join(""));
      },
    },
    KILL: { arity: -3, run: kill },
    REPLY: action(3, (_host, client, [, , word = ""]) => {
      const repliesToSkip = REPLIES_TO_SKIP[optionOf(word)];
      if (repliesToSkip === undefined) throw syntaxError();
      client.repliesToSkip = repliesToSkip(client.repliesToSkip);
    }),
    PAUSE: action(-3, ({ pause }, _client, [, , time = "", mode = "ALL", ...more]) => {
      if (more.length > 0) throw wrongCount("PAUSE");
      const kind = optionOf(mode);
      if (kind !== "ALL" && kind !== "WRITE") {
        throw new Failure("ERR CLIENT PAUSE mode must be WRITE or ALL");
      }
      pause.begin(kind === "ALL" ? "all" : "write", timeoutMsOf(time));
    }),
    UNPAUSE: action(2, ({ pause }) => pause.end()),
    UNBLOCK: {
      arity: -3,
      run(_host, _client, [, , id = "", reason = "TIMEOUT", ...more]) {
        if (more.length > 0) throw wrongCount("UNBLOCK");
        if (!/^(?:TIMEOUT|ERROR)$/.test(optionOf(reason))) {
          throw new Failure("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
        }
        countOf(id);
        // This server has no blocking commands, so there is never a client to unblock.
        return 0;
      },
    },
    // NO-EVICT and NO-TOUCH are accepted for compatibility, and have no effect.
    "NO-EVICT": IGNORED_SWITCH,
    "NO-TOUCH": IGNORED_SWITCH,
    ...TRACKING,
  }),
};
