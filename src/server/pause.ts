/** CLIENT PAUSE: holds back all commands, or only writes, from this node's clients for a given time. */
import { type Clock, ms, type TimerHandle } from "@phyxius/clock";
import type { Client } from "./client.ts";

export interface Pause {
  readonly kind: "write" | "all" | null;
  /** Starts a pause. If one is already active, this can only make it longer or stricter. */
  begin(kind: "write" | "all", forMs: number): void;
  end(): void;
}

export function createPause(clock: Clock, clients: ReadonlyMap<number, Client>): Pause {
  let kind: Pause["kind"] = null;
  let endMs = 0;
  let timer: TimerHandle | null = null;

  function end(): void {
    timer?.cancel();
    timer = null;
    if (kind === null) return;
    kind = null;
    for (const client of clients.values()) client.resume();
  }

  return {
    get kind() {
      return kind;
    },
    begin(wanted, forMs) {
      const { monoMs } = clock.now();
      endMs = kind === null ? monoMs + forMs : Math.max(endMs, monoMs + forMs);
      kind = kind === "all" ? "all" : wanted;
      timer?.cancel();
      timer = clock.interval(ms(Math.max(1, Math.ceil(endMs - monoMs))), end);
    },
    end,
  };
}
