import { type DiskCondition, SimulatedDisk } from "../../engine/world/disks/disk.ts";

/** What faults do to the disk of a machine whose program is a process. */
export interface DiskFaults {
  fill(isFull: boolean): void;
  /** Changes a bit of what is stored, while the machine is down. */
  rot(): void;
}

/** The disk of a machine whose program is a process, which writes to real files. */
export class ProcessDisk extends SimulatedDisk {
  private readonly faults: DiskFaults;
  private readonly filledBy = new Set<object>();

  constructor(faults: DiskFaults, parts: ConstructorParameters<typeof SimulatedDisk>) {
    super(...parts);
    this.faults = faults;
  }

  override impose(owner: object, { isFull = false }: DiskCondition): void {
    if (!isFull) return;
    this.filledBy.add(owner);
    if (this.filledBy.size === 1) this.faults.fill(true);
  }

  override lift(owner: object): void {
    if (this.filledBy.delete(owner) && this.filledBy.size === 0) this.faults.fill(false);
  }

  override rot(): void {
    this.faults.rot();
  }
}
