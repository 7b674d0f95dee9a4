/**
 * Runs the calls of a `FileDisk` in order. Queued appends and syncs are merged into one write and one
 * `fdatasync` (group commit), so under load all writes that arrive during one sync share the next.
 */
import type { Computer } from "./file-system.ts";
import { type AppendPurpose, DiskError } from "./disk.ts";
import { LogFile, NO_BYTES } from "./log-file.ts";
import { LogFolder } from "./log-folder.ts";

interface Job {
  /** Consecutive appends and syncs are batched, while an `other` job runs alone. */
  readonly kind: "append" | "sync" | "other";
  readonly bytes: Uint8Array;
  readonly run: () => Promise<void>;
  readonly purposeOf: (() => AppendPurpose | null) | undefined;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

interface AppendRun {
  readonly purpose: AppendPurpose | null;
  readonly members: Job[];
}

export class DiskQueue {
  readonly log: LogFile;
  readonly folder: LogFolder;
  /** Settles when the running background compaction no longer needs the folder. */
  compacting: Promise<unknown> | null = null;
  private jobs: Job[] = [];
  private isBusy = false;
  private closed: Promise<void> | null = null;

  constructor(computer: Computer, folder: string, bytesPerPart: number) {
    this.folder = new LogFolder(computer, folder);
    this.log = new LogFile(computer, folder, bytesPerPart, {
      close: () => (this.folder.hasUser ? this.folder.evictUser().then(() => this.close()) : this.close()),
      onSyncFailure: (problem) => this.rejectQueued(problem),
    });
  }

  get isClosed(): boolean {
    return this.closed !== null;
  }

  enqueue(
    kind: Job["kind"],
    bytes: Uint8Array = NO_BYTES,
    run: () => Promise<void> = async () => {},
    purposeOf?: Job["purposeOf"],
  ): Promise<void> {
    if (this.closed !== null)
      return Promise.reject(new DiskError("disk-failed", `${this.log.path} was closed`));
    return new Promise((resolve, reject) => {
      this.jobs.push({ kind, bytes, run, purposeOf, resolve, reject });
      if (!this.isBusy) void this.work();
    });
  }

  runAlone(run: () => Promise<void>): Promise<void> {
    return this.enqueue("other", NO_BYTES, run);
  }

  /**
   * Runs work in the job queue, between two writes. Resolves to false if the work fails or the disk is
   * closed.
   */
  async inTurn(run: () => Promise<boolean>): Promise<boolean> {
    let result = false;
    await this.runAlone(async () => void (result = await run())).catch(() => {});
    return result;
  }

  close(): Promise<void> {
    this.folder.noteClosed();
    return (this.closed ??= this.runAlone(() => this.log.close(this.compacting)));
  }

  private async work(): Promise<void> {
    this.isBusy = true;
    while (this.jobs.length > 0) {
      const otherAt = this.jobs.findIndex(({ kind }) => kind === "other");
      const batch = otherAt < 0 ? this.jobs : this.jobs.slice(0, Math.max(1, otherAt));
      this.jobs = this.jobs.slice(batch.length);
      await (otherAt === 0 ? this.settle(batch, (batch[0] as Job).run) : this.runBatch(batch));
    }
    this.isBusy = false;
  }

  private async runBatch(batch: readonly Job[]): Promise<void> {
    const appends = batch.filter(({ kind }) => kind === "append");
    const syncs = batch.filter(({ kind }) => kind === "sync");
    if (appends.length > 0) await this.appendAll(appends);
    if (syncs.length > 0) await this.settle(syncs, () => this.log.sync());
  }

  private async appendAll(appends: readonly Job[]): Promise<void> {
    try {
      if (this.log.spare.hasLent && appends.some((job) => purposeFor(job) === null))
        await this.repayReserve();
      await this.log.write(Buffer.concat(appends.map(({ bytes }) => bytes)));
    } catch (error) {
      const problem = this.log.explain(error);
      if (problem.code === "disk-full" && (await this.log.spare.makeWayForDamagedLogs()))
        return this.appendAll(appends);
      return this.appendFromReserve(appends, problem);
    }
    for (const { resolve } of appends) resolve();
  }

  /**
   * Refills the reserve before new data is appended, which would otherwise take the space meant for deletions
   * or a compaction.
   */
  private async repayReserve(): Promise<void> {
    if (this.log.tail === null) await this.log.spare.restore();
    if (this.log.spare.hasLent)
      throw new DiskError("disk-full", `${this.log.path}: no space left besides the reserve`);
  }

  /**
   * Retries failed appends using the disk space reserved for a full disk. Rejects the appends that may not
   * use that space, and all appends if the error is not a full disk.
   */
  private async appendFromReserve(appends: readonly Job[], firstProblem: DiskError): Promise<void> {
    let problem = firstProblem;
    for (const { purpose, members } of runsOf(appends)) {
      try {
        if (problem.code !== "disk-full" || purpose === null) throw problem;
        const bytes = Buffer.concat(members.map((job) => job.bytes));
        await this.log.spare.lendTo(purpose, bytes.length, () => this.log.write(bytes));
        for (const { resolve } of members) resolve();
      } catch (error) {
        problem = this.log.explain(error);
        for (const { reject } of members) reject(problem);
      }
    }
  }

  /**
   * Rejects the queued appends and syncs after a failed sync. Its data may be lost, and bytes after that hole
   * would look like damage.
   */
  private rejectQueued(problem: DiskError): void {
    const otherAt = this.jobs.findIndex(({ kind }) => kind === "other");
    for (const { reject } of this.jobs.splice(0, otherAt < 0 ? this.jobs.length : otherAt)) reject(problem);
  }

  private async settle(waiting: readonly Job[], run: () => Promise<void>): Promise<void> {
    try {
      await run();
    } catch (error) {
      const problem = this.log.explain(error);
      for (const { reject } of waiting) reject(problem);
      return;
    }
    for (const { resolve } of waiting) resolve();
  }
}

function purposeFor({ purposeOf }: Job): AppendPurpose | null {
  return purposeOf?.() ?? null;
}

function runsOf(appends: readonly Job[]): readonly AppendRun[] {
  const runs: AppendRun[] = [];
  for (const job of appends) {
    const [purpose, last] = [purposeFor(job), runs.at(-1)];
    if (last?.purpose === purpose) last.members.push(job);
    else runs.push({ purpose, members: [job] });
  }
  return runs;
}
