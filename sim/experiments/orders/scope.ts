export const MACHINES = 3;
/** The most operations. The number of their orders grows too fast for more. */
export const OPERATIONS_MAX = 4;
/** When the clocks stop, and the steps begin. All machines have started by then. */
export const START_MS = 1000;
/** A quantile of 1 would be a delay as long as this. */
export const LATENCY_MS = 1000;
/** A row is given up after so many states, whose fingerprints take 1.25 GiB. */
export const STATES_MAX = 100_000_000;
/** All rows are given up when so many transitions of machines are known, which take about as much. */
export const TRANSITIONS_MAX = 2_000_000;
/** Each step has a microsecond of its own, and the clocks stand still for a millisecond. */
export const STEPS_MAX = 999;
