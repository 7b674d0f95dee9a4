import { PullSession } from "./pull.ts";
import { oldestOf } from "../../base/in-flight.ts";
import type { PullHost } from "./pull-host.ts";

/** The pulls of one node, one with each peer at most. */
export interface Pulls {
  /** Begins a pull, unless there is one; if its pages are not coming, it asks again. */
  urge(peer: string): void;
  /** Begins one, unless there is one. @param isAgain the peer may not have heard of that */
  begin(peer: string, isAgain: boolean): void;
  /** Begins one in any case, and calls back when all that the peer held by then has come, and is kept. */
  beginAnew(peer: string, onEnd: () => void): void;
  /**
   * Asks again where nothing comes, and gives up where the peer is gone. To be called now and then once the node has caught up:
   * nobody urges these pulls any more, and what has begun must end (see `InFlight`).
   */
  tend(isGone: (peer: string) => boolean): void;
  /** The peer is gone for good, and gives nothing any more. */
  giveUp(peer: string): void;
  /** When the first of them began; Infinity for none. Monotonic time. */
  oldestMs(): number;
}

export function createPulls(host: PullHost): Pulls {
  const sessions = new Map<string, PullSession>();
  const awaited = new Map<string, (() => void)[]>();
  host.hooks.holds?.("members whose records are awaited", () => awaited.size);

  function start(peer: string): void {
    sessions.get(peer)?.end();
    const session = new PullSession(host, peer, () => {
      // Who waits for all of it waits on while something could not be kept, and asks again.
      if (session.isWhole) {
        for (const onEnd of awaited.get(peer) ?? []) onEnd();
        awaited.delete(peer);
      }
      askAgain();
    });
    sessions.set(peer, session);
    session.send();
  }

  /** What was given in a former incarnation has to be given again, and need not wait for the next round. */
  function askAgain(): void {
    for (const peer of host.catchUp.outdated()) if (sessions.get(peer)?.isOver !== false) start(peer);
  }

  return {
    oldestMs: () => oldestSession(sessions.values()),
    urge(peer) {
      const session = sessions.get(peer);
      if (session === undefined || session.isOver || !session.isWhole) start(peer);
      else if (session.hasProgressed) session.hasProgressed = false;
      // Not from the start: where everybody is busy, a page may take longer than it takes to be urged twice.
      else if (!session.isTakingOver) session.send();
    },
    beginAnew(peer, onEnd) {
      const tookOver = host.hooks.witness?.takesOver(peer, true);
      const onTaken = (): void => {
        tookOver?.();
        onEnd();
      };
      awaited.set(peer, [...(awaited.get(peer) ?? []), onTaken]);
      start(peer);
    },
    tend(isGone) {
      for (const [peer, session] of sessions) {
        if (session.isOver || awaited.has(peer)) continue;
        if (isGone(peer)) session.end();
        else if (session.hasProgressed) session.hasProgressed = false;
        else if (!session.isTakingOver) session.send();
      }
    },
    giveUp(peer) {
      awaited.delete(peer);
      sessions.get(peer)?.end();
      sessions.delete(peer);
    },
    begin(peer, isAgain) {
      const session = sessions.get(peer);
      if (session === undefined || session.isOver) start(peer);
      else if (isAgain && !session.isTakingOver) session.send();
    },
  };
}

/** When the first of the sessions began that are not over; Infinity for none. */
export function oldestSession(
  sessions: Iterable<{ readonly isOver: boolean; readonly beganMs: number }>,
): number {
  return oldestOf(sessions, ({ isOver, beganMs }) => (isOver ? Number.POSITIVE_INFINITY : beganMs));
}
