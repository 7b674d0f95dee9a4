/**
 * Where a job stands among the jobs of an array, as schedulers say it in the environment. The count is that of `auto/8`,
 * for schedulers that do not say it.
 */
import type { Shard } from "../../engine/registry/job.ts";

interface Scheduler {
  /** As messages name it. */
  readonly name: string;
  /** The variable that numbers the job. */
  readonly indexName: string;
  /** The variable that counts the jobs, where one always has the whole array. */
  readonly countName: string | null;
  readonly shardOf: (read: ReadNumber, count: number | null) => Shard;
}

/** Null if the variable is not set. */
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
 * @param count of how many shards, if the user says it
 * @throws Error with one line if no scheduler numbers this job, or if several disagree
 */
export function shardOfTask(env: NodeJS.ProcessEnv, count: number | null): Shard {
  const read: ReadNumber = (name) => numberIn(env, name);
  const found = schedulers.filter(({ indexName }) => isSet(env, indexName));
  // Some services call every job the first of one, and an array that such a job submits inherits its variables.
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

/** A scheduler that numbers the jobs of every array in the same way. */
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
 * The user chooses the numbers of an array, and repeats single tasks with an array of only those. So a given count
 * takes the numbers as they are, and without one they must be those of a whole array.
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
