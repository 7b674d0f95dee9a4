/**
 * Deletes a group of keys (a namespace or a tag) at once, without enumerating them. The group has a
 * generation, and each value is stored with the generation in which it was written. Ending the generation
 * takes a single write.
 *
 * A generation is the version of a special key for the group. So the policy replicates it like any other key,
 * generations never repeat, and eviction, which keeps versions, does not affect it. Before the first
 * deletion, the key does not exist, and it is reclaimed once the group has no values (see `reclaim/`).
 *
 * Another cluster may use the same versions. The key's value is the time when the generation began, which
 * distinguishes the two.
 */
import { whileRunning } from "@phyxius/clock";
import { requireDeadline } from "../base/arguments.ts";
import { requireOptions } from "../base/names.ts";
import { OPERATION_OPTIONS, type OperationOptions } from "./operation-options.ts";
import { NotSupportedError } from "../base/errors.ts";
import {
  GENERATION_TTL_MS,
  generationIn,
  generationStateOf,
  isUndecided,
} from "../base/generation-record.ts";
import type { Timing } from "../base/options.ts";
import { formatVersion, type Version } from "../base/version.ts";
import type { ClientOperations } from "./client-operations.ts";
import type { OperationHost } from "./host.ts";
import { LongCalls } from "./reclaim/long-calls.ts";
import { createMarks, type Marks } from "./reclaim/marks.ts";
import { createRecordAccess, type GenerationRead, unwrittenError } from "./reclaim/record-access.ts";
import type { GenerationNow } from "./tags.ts";

export interface NamedGeneration {
  /** The formatted version of the group's generation key. */
  readonly version: string;
  readonly name: string;
  /** True if the group has no generation now, but may have been deleted before. */
  readonly mayBeReclaimed: boolean;
}

export interface Generations {
  readonly now: GenerationNow;
  /** Like `now`, only for checking a value that has been read. That leaves a marked record as it is. */
  readonly toCheck: GenerationNow;
  /** Like `now`, for the periodic search for values that can be freed. */
  readonly toFree: GenerationNow;
  /**
   * Like `now`, without waiting. Returns undefined unless this node is the group's only replica, and the
   * group's record is live or absent.
   */
  readonly alone: (group: string, deadlineMs: number) => Version | null | undefined;
  /**
   * Reads the group's current generation, with a name that is unique across clusters. Both are empty before
   * the first deletion.
   */
  named(group: string, deadlineMs: number): Promise<NamedGeneration>;
  require(): void;
  readonly marks: Marks;
  readonly longCalls: LongCalls;
  /**
   * Ends the group's current generation, which deletes its values. Throws as `set` does, and
   * `NotSupportedError`.
   */
  end(group: string, options: OperationOptions | undefined, deadlineMs: number): Promise<void>;
}

type Purpose = "use" | "check" | "free";

const TTL_MS = GENERATION_TTL_MS.live;
/** How often a lookup tries to make a marked record live again. */
const REVIVALS_MAX = 4;

function createAloneLookup({ policy, ttl }: OperationHost, longCalls: LongCalls): Generations["alone"] {
  return (group, deadlineMs) => {
    const record = policy.alone?.record?.(group);
    if (record === undefined) return undefined;
    longCalls.note(group, deadlineMs);
    if (record === null) return null;
    return generationStateOf(ttl.remainingMs(record)) === "live" ? generationIn(record) : undefined;
  };
}

export function createGenerations(
  node: OperationHost,
  client: ClientOperations,
  timing: Timing,
): Generations {
  const { policy, policyName, clock, hooks } = node;
  const access = createRecordAccess(node, client);
  const marks = createMarks(node, access, timing);
  const longCalls = new LongCalls(clock, timing);
  const alone = createAloneLookup(node, longCalls);
  /** Generation lookups that start in the next microtask. Callers in the same tick share one lookup. */
  const upcoming = new Map<string, Promise<Version | null>>();
  hooks.holds?.("generations to be asked for", () => upcoming.size);

  function requireVersions(): void {
    if (policy.fill !== undefined) return;
    throw new NotSupportedError(
      `the policy ${policyName} has no versions, so it cannot delete many keys at once; delete each`,
    );
  }

  /** Reads the generation in order to use it, so that it must not be reclaimed. */
  async function ask(
    group: string,
    deadlineMs: number,
    waitsForGone: boolean,
    purpose: Purpose = "use",
  ): Promise<GenerationRead> {
    const untilMs = whileRunning(clock).now().monoMs + deadlineMs;
    longCalls.note(group, deadlineMs);
    let held = await access.read(group, deadlineMs, waitsForGone, purpose === "free");
    if (purpose === "check" && held.state === "marked") return held;
    for (let count = 0; isUndecided(held.state); count++) {
      if (count === REVIVALS_MAX || whileRunning(clock).now().monoMs >= untilMs) throw unwrittenError(group);
      await marks.revive(group, held, leftUntil(untilMs));
      held = await access.read(group, leftUntil(untilMs), waitsForGone);
    }
    return held;
  }

  function sharedLookup(purpose: Purpose): GenerationNow {
    return async (group, deadlineMs, waitsForGone = true) => {
      // Generations are identified by record versions. A policy without `fill` has no versions, and so no
      // generations.
      if (policy.fill === undefined) return null;
      const known = alone(group, deadlineMs);
      if (known !== undefined) return known;
      const name = `${deadlineMs} ${waitsForGone} ${purpose} ${group}`;
      let asked = upcoming.get(name);
      if (asked === undefined) {
        asked = Promise.resolve().then(() => {
          upcoming.delete(name);
          return ask(group, deadlineMs, waitsForGone, purpose).then(({ version }) => version);
        });
        upcoming.set(name, asked);
      }
      return asked;
    };
  }

  function leftUntil(untilMs: number): number {
    return Math.max(1, Math.floor(untilMs - whileRunning(clock).now().monoMs));
  }

  return {
    require: requireVersions,
    marks,
    longCalls,
    alone,

    now: sharedLookup("use"),
    toCheck: sharedLookup("check"),
    toFree: sharedLookup("free"),

    async named(group, deadlineMs) {
      if (policy.fill === undefined) return { version: "", name: "", mayBeReclaimed: false };
      const { version, sinceText, mayBeReclaimed } = await ask(group, deadlineMs, true);
      const text = version === null ? "" : formatVersion(version);
      return { version: text, name: text === "" ? "" : `${text} ${sinceText}`, mayBeReclaimed };
    },

    async end(group, options, deadlineMs) {
      client.admit(() => {
        requireOptions("", options, OPERATION_OPTIONS);
        requireDeadline(deadlineMs);
        requireVersions();
      });
      const operation = client.begin("set", group, deadlineMs, options?.context);
      const trail = { operation: operation.id, key: group };
      await client.write({
        operation,
        started: () => ({ type: "cache.set.started", ...trail, ttlMs: TTL_MS }),
        completed: () => ({ type: "cache.set.completed", ...trail }),
        failed: "cache.set.error",
        run: (running) => policy.set(running, String(clock.now().wallMs), TTL_MS),
      });
    },
  };
}
