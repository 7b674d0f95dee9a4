import { SIZES, type Sizes } from "./sizes.ts";
import type { Witness } from "./witness.ts";

/**
 * Points at which a simulation can intervene in the cache's own code. Outside a simulation they do nothing.
 *
 * - At a *detour* the code may take an unlikely but legal path: it sends a message twice, or skips a round of
 *   repair. All of this could also happen by itself, so no promise of a policy may depend on it. (This
 *   follows FoundationDB's `BUGGIFY`; Zhou et al., "FoundationDB: A Distributed Unbundled Transactional Key
 *   Value Store", SIGMOD 2021.)
 * - A *probe* reports that something rare has happened. If a probe fires in no run of a campaign, the
 *   campaign does not test that behaviour.
 * - At a *crash point* the machine may lose power between two steps that belong together.
 */
export interface Hooks {
  /** Whether to take the detour now. Always false outside a simulation. */
  maybe(detour: Detour): boolean;
  sometimes(probe: Probe): void;
  /** Does not return if the machine crashes here. */
  crashpoint(point: Crashpoint): void;
  /**
   * Called once, when a part of a node is made, of what that part holds only while something is under way, and how to count it.
   * Some time after the last operation nothing may be left: whatever is then stays for ever.
   *
   * @param what in the plural
   */
  readonly holds?: ((what: string, count: () => number) => void) | undefined;
  /** Called with a function that frees what outlives a node in its process if nobody stops it, as when a simulated machine crashes. */
  readonly whenCutOff?: ((free: () => void) => void) | undefined;
  /** Called with how many records the node has just read or written, and how many bytes it has hashed. Virtual time does not show how long that takes. */
  readonly onWork?: ((records: number, hashedBytes: number) => void) | undefined;
  readonly witness?: Witness | undefined;
  /** Sizes to use in place of the usual ones. */
  readonly sizes?: Partial<Sizes> | undefined;
}

export function sizeOf({ sizes }: Pick<Hooks, "sizes">, name: keyof Sizes): number {
  return sizes?.[name] ?? SIZES[name];
}

/** For programs outside a simulation. */
export const NO_HOOKS: Hooks = {
  maybe: () => false,
  sometimes() {},
  crashpoint() {},
};

export const DETOURS = {
  "skip-own-vote": "a coordinator that owns the key does not ask itself at first",
  "send-twice": "a coordinator sends its request twice",
  "write-back": "a get stores what it found although all answers agreed",
  "skip-counters": "a write leaves out a thousand version numbers",
  "skip-repair": "a round of repair does nothing, unless the node must catch up",
  "short-pages": "a page of a pull ends after one record",
  "short-lists": "a request or a reply that can have many versions, ranges, keys or records has one",
} as const;

export const PROBES = {
  "answers-differ": "the answers to a get differed, and it stored the newest before it returned",
  "asked-again": "a silent replica was asked again",
  hedged: "the replicas that a read had asked first took long, and it asked the others",
  "outdated-answer": "an answer came from a life of a replica that was known to be over",
  "outdated-quorum": "an answer that had been counted stopped counting: its replica had restarted",
  "no-vote": "a replica that had not caught up kept silent",
  "caught-up": "a replica that came back empty could vote again",
  "began-blank": "a replica that had started empty found nobody who remembered it, and voted at once",
  "declared-over": "where all others had started empty, the life of a silent member was declared over",
  "began-anew": "too few replicas remembered what was acknowledged, and a replica deleted what was left",
  "replicas-repaired": "a pull brought a record that was newer",
  "differences-found": "two replicas compared what both own, and one found newer records at the other",
  "several-pages": "a pull took more than one page",
  "expired-read": "a get met a value whose time was over",
  "read-again": "a value expired while it was read, and the get began anew",
  overtaken: "a write was stored where a newer one was already, and went out again under a higher stamp",
  "read-repaired": "a replica was given a newer record that a read had found",
  "hint-kept": "a coordinator kept a record for a replica that had not acknowledged it",
  "hint-sent": "a record kept for a replica was sent to it",
  "hint-taken": "a replica acknowledged a record that had been kept for it",
  "stamp-ahead": "a replica refused a write whose stamp was too far ahead of its clock",
  "deleted-read": "a get met a tombstone",
  "failed-over": "a replica took over a key without the consent of all others, and led it from then on",
  "handed-over": "a replica took over a key with the consent of all others, and led it from then on",
  "took-over-part": "a node entered a configuration without the word of every member before",
  "memory-lost": "a replica came back without what its previous incarnation had acknowledged",
  "led-by-right": "after a change of members the first replica of a key led it without asking",
  "tail-lost": "a primary heard that its successor had not found all that it had acknowledged",
  "outdated-primary": "a replica refused a write of a primary that had a successor",
  "sent-elsewhere": "a replica that did not lead the key named the one that should",
  "asked-twice": "a primary was asked again for what it had done already",
  outbid: "a replica refused a ballot, since it had promised a higher one, and its proposer tried again",
  "changed-already": "a change that had not been acknowledged was found made, and was not made again",
  "stream-overflow": "a write to be replicated was left to the repair",
  "moved-on": "members changed while an operation was under way, and it went on with the new ones",
  "refused-vote": "two nodes proposed configurations at the same time, and one had to try again",
  "change-waits": "a change of members waited until enough of them had all that they own",
  "finished-change": "a node finished a change of members that another one had begun",
  "forgotten-together": "what was past its grace period was dropped, since every replica had held it",
  "forgotten-early":
    "room was short, and what every replica had held was dropped before its grace period was over",
  fenced: "stubs of evicted values piled up, so the present nodes fenced the absent ones",
  "settled-late": "a replica took over a record past its grace period that it had missed",
  "write-unclear": "a write ended without anybody knowing whether it had happened",
} as const;

export const CRASHPOINTS = {
  "before-store": "a coordinator has chosen a version and sent nothing yet",
  "after-own-store": "a coordinator has stored at itself and sent nothing yet",
  "before-confirm": "a replica has stored and not yet acknowledged",
  "before-acknowledge": "a majority has stored and the client does not know yet",
  "after-vote": "a voter on the next configuration has bound itself and not yet answered",
  "after-decision": "a configuration is decided, and only the node that proposed it knows",
  "between-pages": "a page of a pull was taken over, the next one not asked for",
} as const;

export type Detour = keyof typeof DETOURS;
export type Probe = keyof typeof PROBES;
export type Crashpoint = keyof typeof CRASHPOINTS;
