/** A state transfer that a policy asks for, beside the node's own pulls. */
import type { InFlight } from "../../base/in-flight.ts";
import type { PolicyTimers } from "../policy-timers.ts";
import type { PullHost } from "./pull-host.ts";
import { PullSession } from "./pull.ts";

/**
 * Copies every record that a peer holds now and that is newer there, of the keys that both own. With large stores it costs what differs.
 * Calls back once: with false if the peer stayed silent or restarted, the members changed, or a record could not be stored.
 */
export type CopyFrom = (peer: string, done: (isWhole: boolean) => void) => void;

const RETRIES_MAX = 20;

export function createCopyFrom(
  host: PullHost,
  timers: PolicyTimers,
  underWay: InFlight,
  retryMs: number,
): CopyFrom {
  return (peer, done) => {
    const session: PullSession = new PullSession(host, peer, () => end(session.isWhole));
    const endWork = underWay.begin(session.beganMs);
    let retries = 0;
    let progress = session.progress();
    const timer = timers.every(retryMs, () => {
      if (session.progress() > progress || session.isTakingOver) retries = 0;
      else if (session.isOver || ++retries > RETRIES_MAX) end(false);
      else session.send();
      progress = session.progress();
    });

    function end(isWhole: boolean): void {
      timer.cancel();
      session.end();
      endWork();
      done(isWhole);
    }

    session.send();
  };
}
