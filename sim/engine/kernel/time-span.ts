/** A span of virtual time, in microseconds. */
export interface TimeSpan {
  readonly fromUs: number;
  readonly untilUs: number;
}
