import { noteCopies, readCopies } from "../storage/wal/copies-file.ts";
import { createFileDiskOn } from "../storage/wal/file-disk.ts";
import { COMPUTER, type Computer } from "../storage/wal/file-system.ts";
import { readOwnRecovery, readRecoveryMarker, writeRecoveryMarker } from "../storage/wal/recovery-files.ts";
import { CacheError, type ProblemCode } from "../base/errors.ts";
import { type ClusterOptions, readClusterOptions } from "./cluster-options.ts";
import { type ClusterCache, startMember } from "./member.ts";
import { ProblemError } from "./problems.ts";
import { NO_RECOVERY, type RecoveryStart, RecoveryState } from "./recovery.ts";
import { SocketError, type SocketErrorCode } from "./sockets.ts";

/** This node cannot join the cluster with its current options or data. The message says what to change. */
export class ClusterError extends CacheError {
  readonly problem: ProblemCode | SocketErrorCode;

  constructor(problem: ProblemCode | SocketErrorCode, message: string) {
    super("not-joined", message);
    this.problem = problem;
  }
}

/**
 * Starts a cluster node, and resolves when it has caught up and is ready to serve requests. The first nodes
 * found the cluster together. A node that starts later, or restarts, joins it.
 *
 * The node waits for its peers indefinitely, and reports the wait through `onProblem`.
 *
 * @throws InvalidArgumentError, ClusterError, DiskError, or the reason of the option `signal`
 */
export async function joinCluster(options: ClusterOptions): Promise<ClusterCache> {
  return joinClusterOn(COMPUTER, options, async () => {});
}

/**
 * @param prepare called after a node with a write-ahead log has joined. If the cluster is being recovered
 * from this node's data, the other nodes wait until this callback has finished.
 */
export async function joinClusterOn(
  computer: Computer,
  options: ClusterOptions,
  prepare: (cache: ClusterCache) => Promise<void>,
): Promise<ClusterCache> {
  const { folder } = options ?? {};
  const disk = folder === undefined ? null : createFileDiskOn(computer, folder);
  try {
    const member = readClusterOptions(options, disk);
    const { replication } = member.terms;
    const before = folder === undefined ? null : await readCopies(folder, computer);
    if (before !== null && before !== replication) {
      const message = `the journal in ${folder} was written with replication ${before}, which cannot change: start this node with that, not with ${replication}`;
      throw new ClusterError("other-options", message);
    }
    const recovery = new RecoveryState(
      folder === undefined ? NO_RECOVERY : await recoveryIn(computer, folder),
    );
    const cache = await startMember(member, recovery);
    if (folder === undefined || disk === null) return cache;
    await noteCopies(folder, replication, computer);
    try {
      await prepare(cache);
      await recovery.complete();
    } catch (error) {
      await cache.leave();
      throw error;
    }
    const closing = async (end: Promise<void>): Promise<void> => {
      await end;
      await disk.close();
    };
    return { ...cache, stop: () => closing(cache.stop()), leave: (limits) => closing(cache.leave(limits)) };
  } catch (error) {
    await disk?.close();
    if (error instanceof ProblemError) throw new ClusterError(error.problem.code, error.message);
    if (error instanceof SocketError) throw new ClusterError(error.code, error.message);
    throw error;
  }
}

async function recoveryIn(computer: Computer, folder: string): Promise<RecoveryStart> {
  return {
    own: await readOwnRecovery(computer, folder),
    marked: await readRecoveryMarker(computer, folder),
    mark: (recovery) => writeRecoveryMarker(computer, folder, recovery),
  };
}
