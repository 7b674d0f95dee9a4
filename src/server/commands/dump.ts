/**
 * DUMP and RESTORE, which move values to and from Redis. The MIGRATE command of Redis sends RESTORE to its
 * target.
 */
import { payloadOf, type Restored, restoredFrom } from "../dumps/payload.ts";
import { Failure, OK } from "../protocol/reply.ts";
import { optionOf, type Text } from "../text.ts";
import { NEVER } from "./expiry.ts";
import { expiryOfTime } from "./expiry-options.ts";
import { syntaxError } from "./failures.ts";
import type { KeyCommand, KeyCommands } from "./key-command.ts";
import { countOf } from "./numbers.ts";

const PROBLEMS: Readonly<Record<Extract<Restored, { problem: unknown }>["problem"], string>> = {
  checksum: "DUMP payload version or checksum are wrong",
  type: "Bad data format: this server restores only strings, sets, and the hashes of Redis 7",
  format: "Bad data format",
};

/** The eviction hints of RESTORE, which this server validates and then ignores. */
const HINTS: ReadonlyMap<string, { readonly max: number; readonly rule: string; readonly other: string }> =
  new Map([
    ["IDLETIME", { max: Number.POSITIVE_INFINITY, rule: ">= 0", other: "FREQ" }],
    ["FREQ", { max: 255, rule: ">= 0 and <= 255", other: "IDLETIME" }],
  ]);

const restore: KeyCommand = {
  arity: -4,
  kind: "write",
  isUnconditional: (words) => words.slice(4).some((word) => optionOf(word) === "REPLACE"),
  setsExpiry: true,
  plan([, , time = "", payload = "", ...options], nowMs) {
    const flags = new Set<string>();
    for (let at = 0; at < options.length; at++) {
      const option = optionOf(options[at] as Text);
      const hint = HINTS.get(option);
      if (hint !== undefined && at + 1 < options.length && !flags.has(hint.other)) {
        const count = countOf(options[++at] as Text);
        if (count < 0 || count > hint.max)
          throw new Failure(`ERR Invalid ${option} value, must be ${hint.rule}`);
      } else if (option !== "REPLACE" && option !== "ABSTTL") throw syntaxError();
      flags.add(option);
    }
    return (slot) => {
      if (!slot.isEmpty && !flags.has("REPLACE")) {
        throw new Failure("BUSYKEY Target key name already exists.");
      }
      if (countOf(time) < 0) throw new Failure("ERR Invalid TTL value, must be >= 0");
      const restored = restoredFrom(payload);
      if ("problem" in restored) throw new Failure(`ERR ${PROBLEMS[restored.problem]}`);
      const isEndless = countOf(time) === 0;
      const expiry = expiryOfTime("restore", time, [1, flags.has("ABSTTL")], nowMs);
      slot.put("restore", restored.value, isEndless ? NEVER : expiry);
      return OK;
    };
  },
};

export const DUMPS: KeyCommands = {
  DUMP: {
    arity: 2,
    kind: "read",
    plan:
      () =>
      ({ content }) =>
        content === null ? null : payloadOf(content),
  },
  RESTORE: restore,
  // A Redis Cluster node sends this variant of RESTORE when it runs MIGRATE.
  "RESTORE-ASKING": restore,
};
