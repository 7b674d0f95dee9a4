import type { Codec } from "../codec.ts";
import type { Message } from "../../base/messages.ts";

/** A message to one or more peers. It is encoded once, unless the peers use different wire versions. */
export class Outgoing {
  // The fields use `declare` and are assigned in the constructor, because V8 is slower at defining class
  // fields than at assigning them.
  declare private readonly codec: Codec;
  declare readonly message: Message;
  declare private readonly epoch: number;
  declare private version: number | undefined;
  declare private frame: Uint8Array | null;
  declare private other: { readonly form: string; readonly outgoing: Outgoing } | null;

  constructor(codec: Codec, message: Message, epoch: number) {
    this.codec = codec;
    this.message = message;
    this.epoch = epoch;
    this.version = undefined;
    this.frame = null;
    this.other = null;
  }

  /**
   * Returns a variant of the message, such as one without a long value. It is reused while peers get the same
   * `form`.
   */
  inForm(form: string, message: Message): Outgoing {
    if (this.other?.form !== form)
      this.other = { form, outgoing: new Outgoing(this.codec, message, this.epoch) };
    return this.other.outgoing;
  }

  /** @param version the receiver's wire version, or undefined if nothing has been received from it */
  frameIn(version: number | undefined): Uint8Array {
    if (this.frame === null || version !== this.version) {
      this.frame = this.codec.encode(this.message, this.epoch, version);
      this.version = version;
    }
    return this.frame;
  }
}
