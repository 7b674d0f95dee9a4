/**
 * Simulates the `/dev` devices that programs use as files. The host's devices are never read, because some
 * are endless.
 */
import { type Attributes, StoredFile } from "../../../engine/world/disks/stored-file.ts";
import { fsConstants } from "../host/constants.ts";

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

/** A device file, which discards everything written to it. */
export class Device extends StoredFile {
  readonly source: Source;

  constructor(source: Source, attributes: Attributes) {
    super(attributes);
    this.source = source;
  }

  override truncate(): void {}
}

/** A one-line file that identifies the simulated machine (see `MachineIdentity`). */
export class IdentityFile extends StoredFile {
  constructor(line: string, attributes: Attributes) {
    super(attributes);
    this.append(new TextEncoder().encode(`${line}\n`));
    this.makeSafe();
  }
}

/** The file to which the Antithesis SDK writes a program's assertions. Disk faults do not affect it. */
export class CaptureFile extends Device {
  constructor(attributes: Attributes) {
    super(() => new Uint8Array(0), attributes);
  }
}
