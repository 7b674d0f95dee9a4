import { createHistogram, type IntervalHistogram } from "node:perf_hooks";

const NS_PER_MS = 1_000_000;
const RESOLUTION_MS = 10;

/**
 * Simulates `perf_hooks.monitorEventLoopDelay`. It reports no lag, because a simulated event loop is always
 * on time.
 */
export function monitorEventLoopDelay({ resolution = RESOLUTION_MS } = {}): IntervalHistogram {
  const histogram = createHistogram();
  const clear = histogram.reset.bind(histogram);
  let isOn = false;
  const turn = (on: boolean): boolean => {
    const isChanged = on !== isOn;
    isOn = on;
    if (isChanged && on) histogram.record(resolution * NS_PER_MS);
    return isChanged;
  };
  return Object.assign(histogram, {
    enable: () => turn(true),
    disable: () => turn(false),
    reset() {
      clear();
      if (isOn) histogram.record(resolution * NS_PER_MS);
    },
  });
}
