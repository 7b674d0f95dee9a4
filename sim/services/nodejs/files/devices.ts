/** The devices in `/dev` that programs use as files. This computer's own are never read: some of them have no end. */
import { type Attributes, StoredFile } from "../../../engine/world/disks/stored-file.ts";
import { fsConstants } from "../host/constants.ts";

/** @param random gives a number in [0, 1) */
type Source = (count: number, random: () => number) => Uint8Array;

const randomBytes: Source = (count, random) =>
  Uint8Array.from({ length: count }, () => Math.floor(random() * 256));

export const DEVICES: ReadonlyMap<string, Source> = new Map<string, Source>([
  ["/dev/null", () => new Uint8Array(0)],
  ["/dev/zero", (count) => new Uint8Array(count)],
  ["/dev/random", randomBytes],
  ["/dev/urandom", randomBytes],
]);

export const DEVICE_MODE = fsConstants.S_IFCHR | 0o666;

/** It keeps nothing of what it is given. */
export class Device extends StoredFile {
  readonly source: Source;

  constructor(source: Source, attributes: Attributes) {
    super(attributes);
    this.source = source;
  }

  override truncate(): void {}
}

/** A file of `MachineIdentity`. It has one line. */
export class IdentityFile extends StoredFile {
  constructor(line: string, attributes: Attributes) {
    super(attributes);
    this.append(new TextEncoder().encode(`${line}\n`));
    this.makeSafe();
  }
}

/** The file to which programs write assertions for Antithesis. No fault of the disk affects it. */
export class CaptureFile extends Device {
  constructor(attributes: Attributes) {
    super(() => new Uint8Array(0), attributes);
  }
}
