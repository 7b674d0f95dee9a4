/** A message in the diagram, from its send to its arrival or loss. */
export interface Arrow {
  /**
   * The call's id, if this is a call's request or response. `send` and `end` are then the last events before
   * those moments.
   */
  readonly call?: number;
  readonly send: number;
  readonly end: number;
  readonly from: number;
  readonly to: number;
  readonly startUs: number;
  readonly endUs: number;
  readonly fate: "delivered" | "lost" | "under way";
}
