import { describe, expect, test } from "vitest";
import { parseShard } from "../../sim/cli/parse/parse-shard.ts";

/** What Slurm 22.05 sets in a task, as its own arrays showed. */
function slurm(id: number, [min, max, step, count]: readonly [number, number, number, number]) {
  return {
    SLURM_ARRAY_JOB_ID: "7",
    SLURM_ARRAY_TASK_ID: String(id),
    SLURM_ARRAY_TASK_MIN: String(min),
    SLURM_ARRAY_TASK_MAX: String(max),
    SLURM_ARRAY_TASK_STEP: String(step),
    SLURM_ARRAY_TASK_COUNT: String(count),
  };
}

describe("--shard auto", () => {
  test.each([
    ["GitLab's first of 4", "auto", { CI_NODE_INDEX: "1", CI_NODE_TOTAL: "4" }, "1/4"],
    ["GitLab's last of 4", "auto", { CI_NODE_INDEX: "4", CI_NODE_TOTAL: "4" }, "4/4"],
    ["Buildkite's first", "auto", { BUILDKITE_PARALLEL_JOB: "0", BUILDKITE_PARALLEL_JOB_COUNT: "4" }, "1/4"],
    ["Buildkite's last", "auto", { BUILDKITE_PARALLEL_JOB: "3", BUILDKITE_PARALLEL_JOB_COUNT: "4" }, "4/4"],
    [
      "the second of AWS Batch",
      "auto",
      { AWS_BATCH_JOB_ARRAY_INDEX: "1", AWS_BATCH_JOB_ARRAY_SIZE: "10" },
      "2/10",
    ],
    ["CircleCI's first", "auto", { CIRCLE_NODE_INDEX: "0", CIRCLE_NODE_TOTAL: "4" }, "1/4"],
    ["CircleCI without parallelism", "auto", { CIRCLE_NODE_INDEX: "0", CIRCLE_NODE_TOTAL: "1" }, "1/1"],
    ["Azure's first", "auto", { SYSTEM_JOBPOSITIONINPHASE: "1", SYSTEM_TOTALJOBSINPHASE: "4" }, "1/4"],
    ["Bitbucket's last", "auto", { BITBUCKET_PARALLEL_STEP: "3", BITBUCKET_PARALLEL_STEP_COUNT: "4" }, "4/4"],
    ["Semaphore's last", "auto", { SEMAPHORE_JOB_INDEX: "4", SEMAPHORE_JOB_COUNT: "4" }, "4/4"],
    ["Cloud Run's first", "auto", { CLOUD_RUN_TASK_INDEX: "0", CLOUD_RUN_TASK_COUNT: "4" }, "1/4"],
    ["the last of Google Cloud Batch", "auto", { BATCH_TASK_INDEX: "3", BATCH_TASK_COUNT: "4" }, "4/4"],
    [
      "an array that a single job of CircleCI submitted",
      "auto/8",
      { ...slurm(3, [1, 8, 1, 8]), CIRCLE_NODE_INDEX: "0", CIRCLE_NODE_TOTAL: "1" },
      "3/8",
    ],
    [
      "CircleCI with GitLab's variables set by hand",
      "auto",
      { CIRCLE_NODE_INDEX: "1", CIRCLE_NODE_TOTAL: "4", CI_NODE_INDEX: "2", CI_NODE_TOTAL: "4" },
      "2/4",
    ],
    ["AWS Batch without the size", "auto/10", { AWS_BATCH_JOB_ARRAY_INDEX: "9" }, "10/10"],
    ["Kubernetes' first", "auto/8", { JOB_COMPLETION_INDEX: "0" }, "1/8"],
    ["Kubernetes' last", "auto/8", { JOB_COMPLETION_INDEX: "7" }, "8/8"],
    ["Slurm's --array=0-7", "auto", slurm(7, [0, 7, 1, 8]), "8/8"],
    ["Slurm's --array=1-8", "auto", slurm(1, [1, 8, 1, 8]), "1/8"],
    ["Slurm's --array=1-7:2", "auto", slurm(5, [1, 7, 2, 4]), "3/4"],
    ["Slurm's --array=3, which repeats one of 8", "auto/8", slurm(3, [3, 3, 1, 1]), "3/8"],
    ["a variable that is set to nothing", "auto/2", { JOB_COMPLETION_INDEX: "1", CI_NODE_INDEX: "" }, "2/2"],
  ])("derives the shard from the CI environment: %s", (_, input, env, shard) => {
    expect(parseShard(input, env)).toEqual(parseShard(shard, {}));
  });

  test.each([
    ["auto", {}, /^this is not an array job \(none of JOB_COMPLETION_INDEX, .* such as 3\/8$/],
    ["auto/8", { CI_NODE_TOTAL: "1" }, /^this is not an array job/],
    ["auto", { GITHUB_ACTIONS: "true" }, /use \$\{\{ matrix\.shard \}\}\/\$\{\{ strategy\.job-total \}\}$/],
    ["auto", { JOB_COMPLETION_INDEX: "0" }, /^Kubernetes does not say how many jobs there are: use auto\/N/],
    ["auto", { AWS_BATCH_JOB_ARRAY_INDEX: "0" }, /^AWS Batch does not say how many/],
    ["auto/8", { JOB_COMPLETION_INDEX: "8" }, /^JOB_COMPLETION_INDEX is 8, but 8 jobs are numbered 0 to 7$/],
    ["auto/8", { CI_NODE_INDEX: "1", CI_NODE_TOTAL: "4" }, /^GitLab has 4 jobs \(CI_NODE_TOTAL\), not 8$/],
    [
      "auto",
      { CI_NODE_INDEX: "one", CI_NODE_TOTAL: "4" },
      /^expected a whole number in CI_NODE_INDEX, got "one"$/,
    ],
    [
      "auto",
      slurm(5, [1, 7, 1, 4]),
      /^the tasks of Slurm are 4 of 1 to 7, perhaps a part of an array; use --array=1-4/,
    ],
    ["auto", slurm(3, [3, 3, 1, 1]), /or auto\/N to repeat single tasks of N$/],
    ["auto/8", slurm(3, [0, 7, 1, 8]), /^the tasks of Slurm are 0 to 7; 8 shards need --array=1-8$/],
    ["auto/8", slurm(3, [1, 9, 1, 9]), /^the tasks of Slurm are 1 to 9; 8 shards need --array=1-8$/],
    [
      "auto",
      { ...slurm(2, [1, 2, 1, 2]), CI_NODE_INDEX: "1", CI_NODE_TOTAL: "2" },
      /^GitLab \(CI_NODE_INDEX\) and Slurm \(SLURM_ARRAY_TASK_ID\) each give this job an index; name the shard yourself/,
    ],
    ["auto", slurm(1, [1, 20_000, 1, 20_000]), /^expected 1 to 10000 shards$/],
  ])("--shard %s with the environment %o is rejected with a hint", (input, env, message) => {
    expect(() => parseShard(input, env)).toThrow(message);
  });
});

test.each(["auto/", "/8", "8", "auto/0", "Auto8", "3/8/9", "-1/8", ""])("--shard %j is rejected", (input) => {
  expect(() => parseShard(input, { JOB_COMPLETION_INDEX: "0" })).toThrow(/^expected /);
});
