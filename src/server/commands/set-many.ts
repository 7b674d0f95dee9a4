/** MSETEX: several values with one time to live. */
import { Failure, type Reply } from "../protocol/reply.ts";
import { optionOf, wordOf } from "../text.ts";
import { runTogether, planOf } from "./execute.ts";
import { syntaxError, wrongArity } from "./failures.ts";
import type { PlainCommands } from "./plain-command.ts";
import { set } from "./set.ts";
import { failureAmong } from "./several-changes.ts";

const OPTION = /^(?:NX|XX|KEEPTTL|EX|PX|EXAT|PXAT)$/;

export const SET_MANY: PlainCommands = {
  MSETEX: {
    arity: -4,
    keys: { first: 2, last: "counted", step: 2 },
    isWrite: true,
    async run(host, client, [, given = "", ...words]): Promise<Reply> {
      const count = /^\d{1,9}$/.test(wordOf(given)) ? Number(wordOf(given)) : 0;
      if (count === 0) throw new Failure("ERR invalid numkeys value");
      if (words.length < 2 * count) throw wrongArity("msetex");
      const options = words.slice(2 * count);
      const names = options.map(optionOf);
      const isConditional = names.includes("NX") || names.includes("XX");
      // Every second word may be a time.
      if (!names.every((name) => OPTION.test(name) || /^\d/.test(name))) throw syntaxError();
      if (isConditional && count > 1) {
        throw new Failure(
          "CROSSSLOT Keys in request don't hash to the same slot: MSETEX can set one key with NX or XX here, so set each with SET",
        );
      }
      const { wallMs } = host.expiryClock.now();
      const planned = Array.from({ length: count }, (_, at) =>
        planOf(set, ["SET", ...words.slice(2 * at, 2 * at + 2), ...options], wallMs, host.random),
      );
      const replies = await runTogether(host.databaseOf(client), planned);
      const failure = failureAmong(replies);
      if (failure !== undefined) throw failure;
      return replies.includes(null) ? 0 : 1;
    },
  },
};
