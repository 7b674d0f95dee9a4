/** A message, from its send to where it arrived or was lost. */
export interface Arrow {
  /** Set for the request or the answer of a call. Its events are then the last ones before it. */
  readonly call?: number;
  readonly send: number;
  readonly end: number;
  readonly from: number;
  readonly to: number;
  readonly startUs: number;
  readonly endUs: number;
  readonly fate: "delivered" | "lost" | "under way";
}
