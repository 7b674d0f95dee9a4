import type { Operation } from "../../contract/history.ts";

/** An operation reduced to a get, a set or a delete. See `asRegister`. */
export interface RegisterOperation extends Operation {
  /** For a conditional set, the value that it replaced. */
  readonly replaces?: string;
  /** For a set, the `touch` operations (TTL renewals) that may have applied to its value, in call order. */
  readonly touches?: readonly Touch[];
  /** The client's original operation, if this one was derived from it. */
  readonly asked?: Operation;
}

/** A `touch` operation, which renews a TTL, that may have extended the lifetime of a value. */
export interface Touch {
  readonly operation: Operation;
  /** The earliest expiry time of the value, if the touch applied to it. */
  readonly endsFromUs: number;
  /** Whether the touch had certainly applied to this value by the time it returned. */
  readonly isCertain: boolean;
}
