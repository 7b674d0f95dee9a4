/**
 * A node starts although its disk is full, if a crash has left nothing at the end of its journal: it has kept room for the few
 * bytes that it needs.
 */
import { errorCode } from "../../../src/storage/wal/error-code.ts";
import type { FoundLog } from "../../../src/storage/wal/read-log.ts";

export interface FullStarts {
  /** Called with what the node has found in its journal. */
  found(log: Pick<FoundLog, "status" | "droppedBytes">): void;
  /** Rejects as `start` does, or with a RangeError if the node could have started. */
  tried<Started>(start: () => Promise<Started>): Promise<Started>;
}

/** @param hasRoom whether the disk has a file that can make way */
export function watchFullStarts(hasRoom: () => Promise<boolean>): FullStarts {
  let isWhole = false;
  return {
    found({ status, droppedBytes }) {
      isWhole = status === "whole" && droppedBytes === 0;
    },
    async tried(start) {
      isWhole = false;
      const hadRoom = await hasRoom();
      try {
        return await start();
      } catch (error) {
        if (!hadRoom || !isWhole || errorCode(error) !== "disk-full") throw error;
        throw new RangeError("a node did not start on a full disk, though it had kept room for that");
      }
    },
  };
}
