import type { Atom } from "@phyxius/atom";
import { countDiscard } from "../base/observe/counting.ts";
import type { CacheEvent } from "../base/observe/events.ts";
import type { Discard } from "../base/observe/statistics.ts";
import type { CacheState } from "../base/state.ts";

interface Reporter {
  readonly state: Atom<CacheState>;
  readonly emit: (event: CacheEvent) => void;
}

/** Reports, in the statistics and as an event, that this node has dropped data that no client deleted. */
export function reportDiscard({ state, emit }: Reporter, discard: Discard): void {
  state.swap((current) => countDiscard(current, discard));
  emit({ type: "cache.data.discarded", operation: null, ...discard });
}
