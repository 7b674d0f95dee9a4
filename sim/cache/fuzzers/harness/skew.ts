/** Clocks and connections of single nodes in a small cluster that are not as good as those of the others. */
import { type Clock, ms } from "@phyxius/clock";
import type { Transport } from "../../../../src/wire/transport/transport.ts";

/** Whatever others send to the node comes late, or only what comes from one of them. */
export function hearsLate(transport: Transport, clock: Clock, byMs: number, only?: string): Transport {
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

/** Whatever the node sends to others comes late. */
export function saysLate(transport: Transport, clock: Clock, byMs: number): Transport {
  return {
    ...transport,
    send: (to, frame) => void clock.sleep(ms(byMs)).then(() => transport.send(to, frame)),
  };
}

/** By how much a clock is ahead of another one. Whoever has this may change it, as if the clock were set. */
export interface Shift {
  wallMs: number;
  monoMs: number;
}

/** The same time on another clock. Its timers are those of the first. */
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

/** The same time on another wall clock, which is that much ahead. */
export function aheadOf(clock: Clock, byMs: number): Clock {
  return shifted(clock, { wallMs: byMs, monoMs: 0 });
}
