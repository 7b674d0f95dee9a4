/** Adds clock skew or message delay to individual nodes of a small cluster. */
import { type Clock, ms } from "@phyxius/clock";
import type { Transport } from "../../../../src/wire/transport/transport.ts";

/** Delays the node's incoming messages: all of them, or only those from the node `only`. */
export function delayIncoming(transport: Transport, clock: Clock, byMs: number, only?: string): Transport {
  return {
    ...transport,
    onFrame(receive) {
      transport.onFrame((from, frame) => {
        if (only !== undefined && from !== only) receive(from, frame);
        else void clock.sleep(ms(byMs)).then(() => receive(from, frame));
      });
    },
  };
}

export function delayOutgoing(transport: Transport, clock: Clock, byMs: number): Transport {
  return {
    ...transport,
    send: (to, frame) => void clock.sleep(ms(byMs)).then(() => transport.send(to, frame)),
  };
}

/** The offset of one clock from another. Changing the fields steps the clock. */
export interface Shift {
  wallMs: number;
  monoMs: number;
}

/** Returns a clock that is offset from `clock` by `shift`, and shares its timers. */
export function shifted(clock: Clock, shift: Readonly<Shift>): Clock {
  const { background } = clock;
  return {
    now() {
      const { wallMs, monoMs } = clock.now();
      return { wallMs: ms(wallMs + shift.wallMs), monoMs: ms(monoMs + shift.monoMs) };
    },
    sleep: (duration) => clock.sleep(duration),
    timeout: (duration) => clock.timeout(duration),
    deadline: ({ wallMs }) => clock.deadline({ wallMs: wallMs - shift.wallMs }),
    interval: (period, callback) => clock.interval(period, callback),
    ...(background !== undefined && {
      background: background === clock ? undefined : shifted(background, shift),
    }),
    ...(clock.giveWay !== undefined && { giveWay: () => clock.giveWay?.() ?? null }),
  };
}

export function aheadOf(clock: Clock, byMs: number): Clock {
  return shifted(clock, { wallMs: byMs, monoMs: 0 });
}
