export const MS_PER_UNIT = { us: 0.001, ms: 1, s: 1000 } as const;
export type LatencyUnit = keyof typeof MS_PER_UNIT;
export const UNITS = Object.keys(MS_PER_UNIT) as LatencyUnit[];
