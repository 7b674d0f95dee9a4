/**
 * Describes how a job scheduler exposes an array job's index and size in environment variables. The `count`
 * argument of `shardOf` is the N of `--shard auto/N`, for schedulers that do not expose the size.
 */
import type { Shard } from "../../engine/registry/job.ts";

interface Scheduler {
  readonly name: string;
  readonly indexName: string;
  /** The environment variable that holds the total number of jobs, if the scheduler has a reliable one. */
  readonly countName: string | null;
  readonly shardOf: (read: ReadNumber, count: number | null) => Shard;
}

/** Reads an environment variable as a number. Returns null if it is not set. */
type ReadNumber = (name: string) => number | null;

const schedulers: readonly Scheduler[] = [
  counted("Kubernetes", "JOB_COMPLETION_INDEX", 0, null),
  counted("GitLab", "CI_NODE_INDEX", 1, "CI_NODE_TOTAL"),
  counted("AWS Batch", "AWS_BATCH_JOB_ARRAY_INDEX", 0, "AWS_BATCH_JOB_ARRAY_SIZE"),
  counted("Buildkite", "BUILDKITE_PARALLEL_JOB", 0, "BUILDKITE_PARALLEL_JOB_COUNT"),
  counted("CircleCI", "CIRCLE_NODE_INDEX", 0, "CIRCLE_NODE_TOTAL"),
  counted("Azure Pipelines", "SYSTEM_JOBPOSITIONINPHASE", 1, "SYSTEM_TOTALJOBSINPHASE"),
  counted("Bitbucket Pipelines", "BITBUCKET_PARALLEL_STEP", 0, "BITBUCKET_PARALLEL_STEP_COUNT"),
  counted("Semaphore", "SEMAPHORE_JOB_INDEX", 1, "SEMAPHORE_JOB_COUNT"),
  counted("Cloud Run", "CLOUD_RUN_TASK_INDEX", 0, "CLOUD_RUN_TASK_COUNT"),
  counted("Google Cloud Batch", "BATCH_TASK_INDEX", 0, "BATCH_TASK_COUNT"),
  { name: "Slurm", indexName: "SLURM_ARRAY_TASK_ID", countName: null, shardOf: shardOfSlurm },
];

/**
 * Determines this job's shard from the scheduler's environment variables.
 *
 * @param count the number of shards, if the user gave one
 * @throws Error with a one-line message if no scheduler is detected, or if several disagree
 */
export function shardOfTask(env: NodeJS.ProcessEnv, count: number | null): Shard {
  const read: ReadNumber = (name) => numberIn(env, name);
  const found = schedulers.filter(({ indexName }) => isSet(env, indexName));
  // Prefer schedulers with several jobs. Some CI services label every job "1 of 1", and an array job
  // submitted from there inherits those variables.
  const arrays = found.filter(({ countName }) => countName === null || read(countName) !== 1);
  const asked = arrays.length > 0 ? arrays : found;
  const [shard, ...others] = asked.map(({ shardOf }) => shardOf(read, count));
  if (shard === undefined) throw new Error(nothingFound(env));
  if (others.some((other) => other.index !== shard.index || other.count !== shard.count)) {
    const names = asked.map(({ name, indexName }) => `${name} (${indexName})`).join(" and ");
    throw new Error(`${names} each give this job an index; name the shard yourself, such as 3/8`);
  }
  return shard;
}

/** Defines a scheduler whose job indexes are consecutive, starting at `first`. */
function counted(name: string, indexName: string, first: 0 | 1, countName: string | null): Scheduler {
  return {
    name,
    indexName,
    countName,
    shardOf(read, given) {
      const own = countName === null ? null : read(countName);
      const count = given ?? own;
      if (count === null)
        throw new Error(`${name} does not say how many jobs there are: use auto/N for N jobs`);
      if (own !== null && own !== count)
        throw new Error(`${name} has ${own} jobs (${countName}), not ${count}`);
      const index = (read(indexName) ?? 0) - first + 1;
      if (index < 1 || index > count) {
        const range = `${first} to ${count - 1 + first}`;
        throw new Error(`${indexName} is ${index - 1 + first}, but ${count} jobs are numbered ${range}`);
      }
      return { index, count };
    },
  };
}

/**
 * Returns the shard of a Slurm task. The user chooses the task ids, and may rerun just a few. So if the shard
 * count is given, the task id is the shard index. Otherwise the ids must form a complete array.
 */
function shardOfSlurm(read: ReadNumber, given: number | null): Shard {
  const id = read("SLURM_ARRAY_TASK_ID") ?? 0;
  const first = read("SLURM_ARRAY_TASK_MIN") ?? id;
  const last = read("SLURM_ARRAY_TASK_MAX") ?? id;
  if (given !== null) {
    if (first >= 1 && last <= given) return { index: id, count: given };
    throw new Error(`the tasks of Slurm are ${first} to ${last}; ${given} shards need --array=1-${given}`);
  }
  const step = read("SLURM_ARRAY_TASK_STEP") ?? 1;
  const count = read("SLURM_ARRAY_TASK_COUNT") ?? 1;
  const isWhole = first <= 1 && (last - first) / step + 1 === count;
  if (isWhole) return { index: (id - first) / step + 1, count };
  throw new Error(
    `the tasks of Slurm are ${count} of ${first} to ${last}, perhaps a part of an array; use --array=1-${count}, ` +
      "or auto/N to repeat single tasks of N",
  );
}

function nothingFound(env: NodeJS.ProcessEnv): string {
  if (isSet(env, "GITHUB_ACTIONS")) {
    return "GitHub Actions does not put the matrix index in the environment: use ${{ matrix.shard }}/${{ strategy.job-total }}";
  }
  const names = schedulers.map(({ indexName }) => indexName).join(", ");
  return `this is not an array job (none of ${names} is set); name the shard yourself, such as 3/8`;
}

function isSet(env: NodeJS.ProcessEnv, name: string): boolean {
  return (env[name] ?? "") !== "";
}

function numberIn(env: NodeJS.ProcessEnv, name: string): number | null {
  if (!isSet(env, name)) return null;
  const text = env[name] as string;
  if (!/^\d{1,9}$/.test(text))
    throw new Error(`expected a whole number in ${name}, got ${JSON.stringify(text)}`);
  return Number(text);
}
