import { Failure, type Reply } from "../protocol/reply.ts";
import { optionOf, type Text, wordOf } from "../text.ts";
import { wrongArity } from "./failures.ts";
import { hasArity } from "./key-command.ts";
import type { PlainCommand } from "./plain-command.ts";

/** Subcommands by name. Their arguments and arity include the names of the command and the subcommand. */
export type Subcommands = Readonly<Record<string, Pick<PlainCommand, "arity" | "run">>>;

export function withSubcommands(
  name: string,
  subcommands: Subcommands,
): PlainCommand & Required<Pick<PlainCommand, "check">> {
  const all: Subcommands = {
    ...subcommands,
    HELP: { arity: 2, run: () => helpOf(name, Object.keys(subcommands)) },
  };
  return {
    arity: -2,
    hasSubcommands: true,
    check(words) {
      const word = words[1] as Text;
      const subcommand = all[optionOf(word)];
      if (subcommand === undefined) {
        throw new Failure(`ERR unknown subcommand '${wordOf(word)}'. Try ${name} HELP.`);
      }
      if (!hasArity(words, subcommand.arity)) throw wrongArity(`${name}|${wordOf(word)}`);
    },
    run: (host, client, words) =>
      (all[optionOf(words[1] as Text)] as Subcommands[string]).run(host, client, words),
  };
}

function helpOf(name: string, subcommands: readonly string[]): Reply {
  const title = `${name} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`;
  return [title, ...subcommands, "HELP"].map((status) => ({ status }));
}
