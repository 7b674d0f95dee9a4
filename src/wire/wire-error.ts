import { shareClasses } from "@phyxius/clock/shared-classes";
import type { WireErrorKind } from "../base/errors.ts";

/** A frame that is not a message of this protocol. The only error that decoding ever throws. */
export class WireError extends Error {
  readonly kind: WireErrorKind;
  /** For a frame in an unknown version: whether its sender also supports a version that this node knows. */
  readonly isCurable: boolean;

  constructor(kind: WireErrorKind, message: string, isCurable = false) {
    super(message);
    this.name = "WireError";
    this.kind = kind;
    this.isCurable = isCurable;
  }
}

shareClasses("cache", { WireError });
