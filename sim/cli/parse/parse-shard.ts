import type { Shard } from "../../engine/registry/job.ts";
import { shardOfTask } from "./array-task.ts";

const SHARDS_MAX = 10_000;

/**
 * Parses `--shard`: "3/8", "auto" to read it from the job scheduler, or "auto/8" if the scheduler gives only
 * the index.
 */
export function parseShard(input: string, env: NodeJS.ProcessEnv): Shard {
  const match = /^(?:(\d{1,6})|auto)(?:\/(\d{1,6}))?$/.exec(input.trim());
  const [, given, total] = match ?? [];
  const isAuto = match !== null && given === undefined;
  if (!isAuto && (given === undefined || total === undefined)) {
    throw new Error("expected INDEX/TOTAL, such as 3/8, or auto in an array job");
  }
  const wanted = total === undefined ? null : Number(total);
  if (wanted !== null) requireCount(wanted);
  if (isAuto) {
    const shard = shardOfTask(env, wanted);
    requireCount(shard.count);
    return shard;
  }
  const [index, count] = [Number(given), Number(total)];
  if (index < 1 || index > count) throw new Error(`expected a shard from 1/${count} to ${count}/${count}`);
  return { index, count };
}

function requireCount(count: number): void {
  if (count < 1 || count > SHARDS_MAX) throw new Error(`expected 1 to ${SHARDS_MAX} shards`);
}
