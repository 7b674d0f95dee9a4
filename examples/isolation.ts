/**
 * A store that keeps several versions, as databases do, on one machine. Its variants are isolation levels,
 * with the rules of PostgreSQL. Each is judged by all of them, which shows the anomalies that it permits:
 *
 *     npx cache-sim run ./examples/isolation.yaml --seeds 1..20
 *     npx cache-sim replay ./examples/isolation.yaml --system ./examples/isolation.ts --variant read-committed --seed 1
 *
 * The variant `unchecked` says that it is serializable, and is not.
 */
import { drawTransactions, ms, type OwnAnswer, type OwnNode, type OwnSystem } from "cache-sim/system";
import type { MachineEnv, OwnSetup, TransactionPart } from "cache-sim/system";

export const system: OwnSystem = {
  summary: "lists in several versions, on one machine",
  operations: { txn: { input: drawTransactions({ keys: ["x", "y", "z"] }) } },
  variants: {
    "read-committed": {
      summary: "each read finds what is committed by then",
      isolation: "read-committed",
    },
    snapshot: {
      summary: "all reads find what was committed at the beginning",
      isolation: "snapshot-isolation",
    },
    serializable: {
      summary: "besides, what was read must not have changed by the end",
      isolation: "serializable",
    },
    unchecked: {
      summary: "forgets to look whether it has changed",
      isolation: "serializable",
    },
  },
  start,
};

interface Version {
  readonly committedAt: number;
  readonly list: readonly string[];
}

const NOTHING: Version = { committedAt: 0, list: [] };

function start(machine: MachineEnv, { variant }: OwnSetup): OwnNode {
  /** The versions of each key, the newest last. */
  const versions = new Map<string, Version[]>();
  /** The keys that a transaction has written which has not ended yet. */
  const locked = new Set<string>();
  let commitCount = 0;

  const newest = (key: string): Version => versions.get(key)?.at(-1) ?? NOTHING;
  const at = (key: string, moment: number): Version =>
    versions.get(key)?.findLast(({ committedAt }) => committedAt <= moment) ?? NOTHING;

  async function transact(parts: readonly TransactionPart[]): Promise<OwnAnswer> {
    const begunAt = commitCount;
    const hasSnapshot = variant !== "read-committed";
    const hasChanged = (key: string): boolean => newest(key).committedAt > begunAt;
    const written = new Map<string, string[]>();
    const read = new Set<string>();
    const end = (answer: OwnAnswer): OwnAnswer => {
      for (const key of written.keys()) locked.delete(key);
      return answer;
    };
    const output = [];
    for (const [f, key, value] of parts) {
      await machine.clock.sleep(ms(Math.floor(machine.random() * 10)));
      const own = written.get(key);
      if (f === "r") {
        read.add(key);
        const { list } = hasSnapshot ? at(key, begunAt) : newest(key);
        output.push([f, key, [...list, ...(own ?? [])]]);
        continue;
      }
      if (own === undefined) {
        if (locked.has(key)) return end({ result: "fail", error: `${key} is locked` });
        if (hasSnapshot && hasChanged(key)) return end({ result: "fail", error: `${key} has changed` });
        locked.add(key);
      }
      written.set(key, [...(own ?? []), value]);
      output.push([f, key, value]);
    }
    if (variant === "serializable" && [...read].some(hasChanged)) {
      return end({ result: "fail", error: "what it read has changed" });
    }
    commitCount++;
    for (const [key, own] of written) {
      const version = { committedAt: commitCount, list: [...newest(key).list, ...own] };
      versions.set(key, [...(versions.get(key) ?? []), version]);
    }
    return end({ result: "ok", output });
  }

  return { perform: ({ input }) => transact(input as unknown as readonly TransactionPart[]) };
}
