import type { Client } from "../client.ts";
import { createGlob } from "../glob.ts";
import type { Topic } from "../messages.ts";
import { Failure, Push, type Reply, Several } from "../protocol/reply.ts";
import { clientKeyOf, wordOf } from "../text.ts";
import type { PlainCommand, PlainCommands } from "./plain-command.ts";
import { type Subcommands, withSubcommands } from "./subcommands.ts";

/**
 * The client's subscription count. As in Redis, shard channels are counted separately from channels and
 * patterns.
 */
function countOf(topic: Topic, { channels, patterns, shards }: Client): number {
  return topic === "shards" ? shards.size : channels.size + patterns.size;
}

/** Creates a subscribe command, which sends one reply per channel or pattern. */
function subscription(word: string, topic: Topic): PlainCommand {
  return {
    arity: -2,
    isAllowedWhileSubscribed: true,
    run({ messages }, client, [, ...names]) {
      const answers = names.map((name): Reply => {
        messages.subscribe(topic, client, name);
        return new Push([word, name, countOf(topic, client)]);
      });
      return new Several(answers);
    },
  };
}

/**
 * Creates an unsubscribe command. Without arguments, it cancels all of the client's subscriptions of that
 * kind.
 */
function cancellation(word: string, topic: Topic): PlainCommand {
  return {
    arity: -1,
    isAllowedWhileSubscribed: true,
    run({ messages }, client, [, ...names]) {
      const ended = names.length > 0 ? names : [...client[topic]].map(clientKeyOf);
      if (ended.length === 0) return new Several([new Push([word, null, countOf(topic, client)])]);
      const answers = ended.map((name): Reply => {
        messages.unsubscribe(topic, client, name);
        return new Push([word, name, countOf(topic, client)]);
      });
      return new Several(answers);
    },
  };
}

function publication(to: "channels" | "shards"): PlainCommand {
  return {
    arity: 3,
    isWrite: true,
    isDeferred: true,
    run: ({ messages }, _client, [, channel = "", message = ""]) => messages.publish(to, channel, message),
  };
}

function questionsAbout(
  topic: "channels" | "shards",
): readonly [names: Subcommands[string], counts: Subcommands[string]] {
  return [
    {
      arity: -2,
      async run({ messages }, _client, [, name = "", pattern, ...more]) {
        if (more.length > 0) {
          const called = `'${wordOf(name)}'. Try PUBSUB HELP.`;
          throw new Failure(`ERR unknown subcommand or wrong number of arguments for ${called}`);
        }
        const names = await messages.names(topic);
        return names.filter(pattern === undefined ? () => true : createGlob(pattern));
      },
    },
    {
      arity: -2,
      async run({ messages }, _client, [, , ...names]) {
        const counts = await messages.countsOf(topic, names);
        return names.flatMap((name, at) => [name, counts[at] as number]);
      },
    },
  ];
}

const [CHANNELS, NUMSUB] = questionsAbout("channels");
const [SHARDCHANNELS, SHARDNUMSUB] = questionsAbout("shards");

export const MESSAGING: PlainCommands = {
  SUBSCRIBE: subscription("subscribe", "channels"),
  PSUBSCRIBE: subscription("psubscribe", "patterns"),
  SSUBSCRIBE: subscription("ssubscribe", "shards"),
  UNSUBSCRIBE: cancellation("unsubscribe", "channels"),
  PUNSUBSCRIBE: cancellation("punsubscribe", "patterns"),
  SUNSUBSCRIBE: cancellation("sunsubscribe", "shards"),
  PUBLISH: publication("channels"),
  SPUBLISH: publication("shards"),
  PUBSUB: withSubcommands("PUBSUB", {
    CHANNELS,
    NUMSUB,
    NUMPAT: { arity: 2, run: async ({ messages }) => (await messages.names("patterns")).length },
    SHARDCHANNELS,
    SHARDNUMSUB,
  }),
};
