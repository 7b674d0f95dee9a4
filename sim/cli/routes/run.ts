import { parseTimeBudget } from "../parse/parse-budget.ts";
import { wholeNumber } from "../parse/whole-number.ts";
import {
  choice,
  EXIT_CODES,
  type FlagsOf,
  manyArguments,
  parsed,
  repeatable,
  type Route,
  text,
  toggle,
  withDefault,
} from "../route.ts";
import {
  baseline,
  full,
  output,
  runLimit,
  seeds,
  shard,
  tag,
  whichSubjects,
  workers,
} from "./campaign-parameters.ts";
import { invariantFile, json, programs, real, release, seed, strategy, strict, times } from "./parameters.ts";
import type { SeedRange } from "../../engine/registry/job.ts";

export const run = {
  brief: "Run scenarios with many seeds and report what broke",
  usage: ["[SCENARIO...] [FLAGS]"],
  intro: `Runs each scenario under each policy with each seed.

  cache-sim run          runs your folder scenarios/, or if there is none all
                         scenarios of cache-sim, which takes several minutes on
                         two idle cores
  cache-sim run "*"      runs both
  --system FILE          tests your system: in your scenarios, or if there are
                         none in those tagged general (for programs: dense,
                         and replicas if several machines run one)
  cache-sim run NAME...  runs these scenarios

For a Node.js service, these defaults start with two scenarios that need no
invariant. In races, requests that overlap must end as one of their sequential
orders does. In partial-failures, a request that meets a fault must have all of
its effect or none. Their seeds number the pairs of requests, or the calls.
A third, scale-out, demands that two instances behave as one does. It runs if a
program has a count above 1, or if you name it.
With --changed, all skip what has held in an earlier run with --changed, if the
functions that it ran, all other code and files, and the databases are the same.

It prints the findings, then a table: of more than eight scenarios, the totals
of each policy. --full prints every row, a replay command for each expected
violation, the legend, recovery times and coverage. --json prints only the
verdict, the findings and what was not tested; --output json has everything.

For services, each finding comes with its story and your line. After the search,
shrinking the findings gets a quarter of its time, or --shrink-budget.

The command writes the plans of failed seeds to the reports folder. --plans adds
those of expected violations, and --html an HTML report for each plan.

Before the campaign it replays the regressions in scenarios/regressions/ that
belong to the system under test and, if you name scenarios or tags, to these.
--regressions all replays the others too, and --regressions none skips them all.
It also replays --corpus, a folder that keeps failing plans between campaigns.

SEEDS
  7, 1..2000    one seed, or a range
  random:200    200 new seeds; the output names them
  5f3c2e1:200   200 seeds derived from a string, such as a commit hash

The report depends on the scenarios, policies and seeds only, not on the number
of workers; timings and stories stand apart. --max-failures counts scenario
by scenario, seed by seed. With --baseline, an earlier JSON report, only new
problems fail, and the output lists coverage that was lost, and what happens
clearly more or less often.

With --time-budget, all scenarios and policies share the time, and failures
count as they come. If the time ends the campaign, the report is marked partial.
With --policy FILE and no scenario, tag or seeds, the search uses all the time,
mostly for faults that aim at the policy's messages.
For a service, the time includes its preparation, the regressions and the
stories of findings. A survey of requests that would take too long leaves out
operations, and names them. If the time ends before anything was tested, the
exit code is 2; later commands reuse the steps that were finished. --shrink and
--shrink-budget come on top, and --html takes up to a tenth more.

SEVERAL MACHINES
  --shard 3/8     the third of eight parts of the seeds; merge joins the reports
  --shard auto    the part that belongs to this job, on GitLab, CircleCI,
                  Buildkite, Azure Pipelines, Bitbucket, Semaphore, Slurm, AWS
                  Batch, Cloud Run or Google Cloud Batch
  --shard auto/8  the same where only the number of the job is known, as in an
                  Indexed Job of Kubernetes, or in a repeated task of Slurm

REAL PROCESSES
  --real runs the machines as processes of this computer, in real time, under
  the faults of the plan: one seed and policy if you name none. --times 50
  repeats the run and counts each outcome. Failed runs get an HTML report in the
  reports folder; with --html, all runs do. --compare also simulates the same
  seeds, and prints latency, availability and recovery time of both.

OUTPUT FORMATS, written to FILE, or printed with -
  json      everything, with a published schema; merge and --baseline read it
  junit     JUnit XML, for CI
  markdown  a summary, for $GITHUB_STEP_SUMMARY
  github    GitHub Actions annotations; print them with github=-
  sarif     SARIF 2.1.0, for GitHub code scanning and editors
  tap       Test Anything Protocol 14
  html      an HTML report, with links to the reports that --html writes; for
            services, --html also writes it to index.html in the reports folder
  lcov      the code coverage of Node.js programs

VERDICTS
  clean     no violation
  expected  violations of what the policy does not promise
  unchanged --changed skipped all of it
  untested  the runs did not use the policy, or skipped all operations
  FAILED    a broken promise, a run that could not end, a run that differed when
            it was repeated (the campaign repeats some seeds), or a campaign
            that tested nothing: no operation or no write succeeded, or a
            service never listened`,
  outro: `EXAMPLES
  cache-sim run
  cache-sim run --full
  cache-sim run races --system ./orders.sim.ts
  cache-sim run partial-failures --system ./orders.sim.ts
  cache-sim run --system ./orders.sim.ts --changed --time-budget 2m
  cache-sim run partition-heal ttl-expiry --seeds 1..1000
  cache-sim run my-scenarios/ --policy abd --strict --workers 8
  cache-sim run partition-heal --policy abd --seeds 1..500 --shrink
  cache-sim run partition-heal --html
  cache-sim run "clock-*" --seeds random:500 --time-budget 60s
  cache-sim run rolling-upgrade --release old=../my-old-release
  cache-sim run partition-heal --real --times 10
  cache-sim run --tag network --shard 1/4 --output json=shard-1.json
  cache-sim run --policy abd --output junit=junit.xml --output html=index.html

${EXIT_CODES}`,
  flags: {
    ...whichSubjects,
    invariant: repeatable(invariantFile),
    tag,
    seeds,
    seed: seed("One seed"),
    real,
    programs,
    compare: toggle("Compare real and simulated runs"),
    times,
    strategy,
    release,
    workers,
    timeBudget: parsed(parseTimeBudget, "TIME", "Time limit, such as 60s"),
    changed: toggle("Skip pairs whose code is unchanged"),
    maxFailures: parsed(wholeNumber(1, 999_999_999), "N", "Stop at the Nth failing seed"),
    failFast: toggle("Stop at the first failing seed"),
    runLimit,
    shard: shard("One part of the seeds: 3/8, or auto"),
    output,
    baseline,
    corpus: text("DIR", "Folder of failing plans to keep"),
    regressions: choice(["all", "none"], "Replay all regressions, or none"),
    strict,
    shrink: toggle("Shrink unexpected failures"),
    shrinkBudget: parsed(parseTimeBudget, "TIME", "Time to shrink findings of services"),
    reports: withDefault("reports", text("DIR", "Folder for plans and reports")),
    plans: toggle("Write plans of all violations"),
    html: toggle("Write all plans and HTML reports"),
    full,
    json,
  },
  positional: manyArguments("SCENARIO", "File, folder or name; '*' for all"),
} satisfies Route;

export type GivenRunFlags = FlagsOf<typeof run>;

export type RunFlags = Omit<GivenRunFlags, "seeds"> & {
  readonly seeds: SeedRange;
  /** The time budget ends the campaign, and `seeds` is only an upper limit. */
  readonly fillsBudget?: boolean;
};
