import { z } from "zod";
import { bugIdentitySchema } from "../../../engine/contract/plan.ts";
import {
  faultCountsSchema,
  listedTestedSchema,
  raceCountsSchema,
  scaleOutCountsSchema,
} from "../../trials/count-schemas.ts";
import { MONITOR_LEVELS } from "../../../engine/contract/monitor-level.ts";
import { parseBound } from "../../../engine/check/measures/bounds.ts";
import { TESTED_LISTS } from "../../../engine/contract/tested.ts";
import { DOCUMENT_KIND, DOCUMENT_VERSION, listedCasesSchema, listedFindingSchema } from "./document.ts";
import { codePointsSchema, sourceTallySchema, unexercisedSchema } from "./source-schemas.ts";
import { REQUESTS } from "../unmet-requests.ts";
import { verdictSchema } from "./verdict-schema.ts";
import { suspectSchema, DAMAGES, IMPACTS } from "../../trials/trials.ts";
import { codeSchema, reportedStorySchema, diagnosisSchema } from "../diagnosis.ts";
import { FAULT_SEARCHES } from "../../../engine/world/faults/sequence.ts";
import { operationCountsSchema } from "../operation-counts.ts";

/** The schema of a campaign's report. It is published as docs/schemas/campaign.schema.json. */

const count = z.int().min(0);
const seed = z.int().min(0);
// Strings have no length limit, because the simulator must be able to read every report that it writes. Only
// the file size is limited.
const text = z.string();
const name = text;
const seeds = z.strictObject({ first: seed, last: seed }).describe("Both ends belong to the range.");
const atUs = z.union([z.number(), z.literal("never")]);

const operation = z
  .strictObject({
    id: name,
    client: name,
    machine: name,
    kind: name,
    key: text,
    value: text.nullable(),
    ttlMs: z.number().nullable(),
    callUs: atUs,
    takenUs: atUs.optional(),
    returnUs: atUs,
    deadlineUs: atUs,
    result: z.enum(["ok", "fail", "indeterminate"]),
    error: text.nullable(),
  })
  .catchall(z.json());

const violation = z.strictObject({
  invariant: name,
  key: text.nullable(),
  summary: text.describe("One sentence that says what is wrong."),
  operations: z
    .array(operation)
    .describe("The counterexample: a few operations whose results contradict each other."),
  steps: z.array(text).optional().describe("The calls of a trial, in order."),
  failureCode: text.optional().describe("The kind of violation. It does not depend on the wording."),
  cause: text.optional().describe("Distinguishes this bug from others."),
  route: text.optional().describe("The request, pair of requests or job that a trial tested."),
  formerCause: text
    .optional()
    .describe("The cause of a trial's finding in older reports, which identify findings by route."),
  identity: bugIdentitySchema.optional().describe("The cause of a race or a partial failure."),
  writeSites: z.array(text).optional().describe("The lines whose writes did a trial's damage, as FILE:LINE."),
  source: z
    .strictObject({ file: text, line: count })
    .optional()
    .describe("The line that is nearest to the bug."),
  code: codeSchema.optional(),
  damage: z.enum(DAMAGES).optional().describe("The damage that a trial did to the service or its users."),
  impact: z
    .enum(IMPACTS)
    .optional()
    .describe("An observation that decides a trial's severity in place of `damage`."),
  rule: name.optional().describe("The detection rule that the trial violates."),
  suspect: suspectSchema.optional().describe("The interleaving or fault that the trial's plan tries first."),
  error: text.optional().describe("The error that nobody has caught, or that has ended a program."),
  fuzzer: z
    .strictObject({ name, message: text })
    .optional()
    .describe("Only in reports of 0.4.0: the fuzzer that failed. `summary` has its message too."),
  isLater: z.boolean().optional().describe("True if the same run has an earlier violation."),
  isUnconditional: z
    .literal(true)
    .optional()
    .describe("Set if the violation is a failure even though the policy does not guarantee its invariant."),
  notes: z.array(text),
  endedBy: name.optional().describe("The event that waived the policy's guarantee in that run."),
});

const problem = <Example extends z.ZodType>(example: Example) =>
  z.strictObject({
    name,
    shape: z
      .array(text)
      .optional()
      .describe("The parts of a failure's fingerprint other than the name and the policy."),
    seedCount: count.describe("The number of seeds that show the problem."),
    seed: seed.describe("The lowest seed that shows the problem."),
    example,
  });
const problems = <Example extends z.ZodType>(example: Example) => z.array(problem(example));

const violations = z.array(
  problem(violation).extend({
    traits: z
      .strictObject({
        isUnconditional: z.boolean(),
        isIdentifiedByMessage: z.boolean(),
        symptomOf: z.array(name),
      })
      .partial()
      .optional()
      .describe("What the invariant declares about its violations. It decides which are one finding."),
    routes: z
      .array(violation.pick({ suspect: true, damage: true, impact: true }).extend({ route: text, seed }))
      .optional()
      .describe("Every route on which trials found the failure, with its lowest seed."),
    seeds: z.array(seed).optional().describe("The lowest failing seeds, at most 200."),
    sizeCounts: z
      .array(count)
      .optional()
      .describe("The number of runs that violated the invariant at least 1, 2, 4, 8, ... times."),
  }),
);

const bars = z.array(z.tuple([count, count]));

const expectation = z.strictObject({
  bound: text.refine((bound) => !("problem" in parseBound(bound)), "expected a bound of a known measure"),
  measuredCount: count.describe("The number of runs with a value for the measure."),
  beyondCount: count.describe("The number of runs whose own value violates the bound."),
  part: z.number().describe("The numerator of a ratio or mean."),
  whole: z.number(),
  valueCount: count.describe(
    "The number of samples of a quantile. The next fields count those below the limit, and those not above it.",
  ),
  lessCount: count,
  atMostCount: count,
  bars: bars.describe("Histogram of the values, with 64 buckets per doubling. Times are in microseconds."),
  worst: z.strictObject({ seed, value: z.union([z.number(), z.literal("never")]) }).nullable(),
});

export const evidenceSchema = z.strictObject({
  hits: count.describe("Reads that returned a stored value."),
  unexplainedMisses: count.describe(
    "In runs without any hit: reads that missed a value which should have been there.",
  ),
  guarantees: z
    .array(
      z.strictObject({
        name: text,
        checked: count.describe("The operations, keys or runs that could have violated the guarantee."),
        waived: count.describe(
          "Further ones that were excused, for example by eviction or the fault budget.",
        ),
        blindSpot: text.optional().describe("Why the check could not see its data."),
        isUndecided: z.literal(true).optional().describe("A search gave up in some run."),
        needsReports: z.literal(true).optional().describe("The check compares reports of the policy."),
        isRequested: z.literal(true).optional().describe("The scenario or a flag names the invariant."),
      }),
    )
    .readonly(),
  faults: z
    .strictObject({
      planned: count,
      happened: count.describe(
        "The others waited in vain for their trigger, or the fault budget held them back.",
      ),
      triggered: z
        .record(z.string(), count)
        .optional()
        .describe(
          "For each kind of fault in the user's scenario that waits for a step, a crash point or a process, how many of those happened.",
        ),
      isRequested: z.literal(true).optional().describe("The user's own scenario has planned them."),
    })
    .optional()
    .describe("Left out if no fault was planned."),
});

const caseResult = {
  status: z.enum(["tested", "not applicable", "not tested"]),
  reason: text.optional(),
};

const triedCase = z.strictObject({
  search: z.enum(FAULT_SEARCHES),
  name,
  ...caseResult,
  listLength: count.optional().describe("How many cases the search has, if only a survey can tell."),
  lostMessages: z.array(name).optional().describe("The kinds of messages that the case has lost."),
});

const tally = z.strictObject({
  seedCount: count,
  violatingSeedCount: count,
  operations: operationCountsSchema,
  eventCount: count,
  virtualUs: count,
  probes: z
    .array(name)
    .describe("The probes (marked points in the system's code) that were reached at least once."),
  behaviour: z
    .strictObject({
      features: z
        .array(z.tuple([name, count]))
        .describe("Each observed behaviour, as kind/name, with the number of runs that showed it."),
      transitions: z
        .array(z.tuple([count, seed]))
        .describe(
          "Hashes of transitions of the cluster's abstract state, and the lowest seed that shows each.",
        ),
    })
    .optional()
    .describe("What was exercised."),
  cases: z
    .array(triedCase)
    .optional()
    .describe("The listed cases that were tried, each with its best result."),
  amounts: z
    .array(z.tuple([name, count, count]))
    .optional()
    .describe(
      "Event counts and costs. Each has the sum over all runs of its logarithm (8 steps per doubling), and the sum of the squared logarithms.",
    ),
  recoveries: z
    .array(
      z.strictObject({
        kind: name,
        count,
        neverCount: count,
        maxUs: count,
        bars,
      }),
    )
    .describe("How long recovery took after each kind of fault, as a histogram."),
  gates: z
    .array(expectation)
    .optional()
    .describe("The measurements for each bound that the scenario has for the policy."),
  violations: violations.describe(
    "Violations, grouped by invariant. Failures are also grouped by fingerprint.",
  ),
  excused: violations.describe("Violations in runs where the policy's guarantee was waived."),
  errors: problems(text).describe("Runs that could not be finished, by kind of error."),
  rerunCount: count.describe("Seeds that were run twice."),
  mismatches: problems(z.strictObject({ summary: text, divergence: z.json() })).describe(
    "Runs that were not the same the second time.",
  ),
  droppedFaults: problems(text)
    .optional()
    .describe("Runs whose plan lacks a fault of the scenario, by the reason."),
  untested: problems(text).optional().describe("Runs that tested nothing, by the reason."),
  evidence: evidenceSchema
    .optional()
    .describe("What each guarantee was checked on. Services have tested instead."),
  warnings: z
    .array(problem(text).extend({ story: reportedStorySchema.optional() }))
    .optional()
    .describe("What the built-in checks of programs warn of."),
  faults: faultCountsSchema
    .optional()
    .describe(
      "Counts of the partial-failure search. Here a pair means a fault injection point, and an order means one fault.",
    ),
  scaleOut: scaleOutCountsSchema
    .optional()
    .describe("Counts of the scale-out search. Here a pair means a sequence of requests, and has one order."),
  races: raceCountsSchema
    .optional()
    .describe(
      "Counts of the race search: how many request pairs and interleavings it tried, and how many exist.",
    ),
  tested: z
    .strictObject({
      ...Object.fromEntries(
        Object.entries(TESTED_LISTS).map(([list, what]) => [list, z.array(name).describe(what)]),
      ),
      firstStarts: z
        .array(name)
        .optional()
        .describe("Whether runs have skipped the first start, or tried it with faults or replicas."),
      hiddenKinds: z
        .array(name)
        .optional()
        .describe("The kinds of bugs that a backend such as PGlite cannot show."),
    })
    .optional()
    .describe("For services: what the runs with the built-in checks have tested."),
  routes: z
    .array(
      z.strictObject({
        request: text,
        hasWorked: z.boolean(),
        refusals: z.array(z.strictObject({ status: text, count, example: text })),
      }),
    )
    .optional()
    .describe("For services: which requests worked, and what the others got."),
  judged: z
    .array(z.tuple([name, count]))
    .optional()
    .describe(
      "For services: in how many runs each kind of bug was looked for, and each own invariant checked.",
    ),
  code: z
    .array(
      z.strictObject({
        file: text,
        points: codePointsSchema,
        counts: z.array(count),
      }),
    )
    .optional()
    .describe("With --output lcov or an HTML report: how often each part of the programs' code ran."),
  sources: z
    .array(sourceTallySchema)
    .optional()
    .describe("For a policy file: what the runs exercised in each of its source files."),
});

const row = z.strictObject({
  scenario: name,
  policy: name,
  system: name.optional().describe("The file of the system, if it is one of the user's own."),
  replication: count,
  strategy: name.optional(),
  monitors: z.enum(MONITOR_LEVELS).optional(),
  releases: z
    .record(name, text)
    .optional()
    .describe("The paths of the other releases that some machines ran, by release name."),
  tally,
  isComplete: z.boolean(),
  file: text,
  mustHold: z
    .array(name)
    .describe("The invariants whose violation fails the campaign. Other violations are only counted."),
  requested: z
    .enum(REQUESTS)
    .optional()
    .describe("What the command line has named. Such a row must test something."),
  cannotMeet: z
    .array(name)
    .optional()
    .describe("The invariants that the policy cannot meet by its own declaration."),
  reachable: z.array(name).optional().describe("What the runs could exercise, as kind/name."),
  invariants: z.array(name).optional().describe("The invariants of a service that the scenario selects."),
  monitorLevel: z
    .enum(MONITOR_LEVELS)
    .optional()
    .describe("The level of checks that all runs of this row had."),
});

export const documentSchema = z
  .strictObject({
    kind: z.literal(DOCUMENT_KIND),
    version: z.literal(DOCUMENT_VERSION),
    writtenBy: z.string().optional().describe("The release that wrote the report, such as cache-sim 0.2.0."),
    campaign: z.strictObject({
      identity: name,
      jobs: z
        .array(z.strictObject({ scenario: name, policy: name, digest: name }))
        .optional()
        .describe("Every scenario under every policy, with a digest of what the scenario says."),
      seeds,
      isStrict: z.boolean(),
      shard: z.strictObject({ index: count, count }).nullable(),
    }),
    isComplete: z.boolean(),
    stoppedBy: z.enum(["signal", "time", "failures"]).nullable(),
    missingShards: z
      .array(count)
      .optional()
      .describe("The shards whose reports are missing from a merged report."),
    shardCode: z
      .strictObject({ commit: text.optional(), invariants: z.array(text) })
      .optional()
      .describe("The Git commit and the names of the --invariant files that a shard ran."),
    shardArguments: z.array(text).optional().describe("The command-line arguments that all shards share."),
    reportsFolder: text.optional().describe("The folder whose saved plans the replay commands name."),
    regressions: z.strictObject({ replayed: count, wrong: z.array(name) }),
    keptPlans: z
      .array(
        z.strictObject({
          from: z.enum(["regressions", "corpus"]),
          file: text,
          summary: text,
          copy: text.optional(),
        }),
      )
      .optional()
      .describe("Plans of earlier failures whose replay had an unexpected result."),
    rows: z.array(row),
    verdict: verdictSchema.optional().describe("Decides the exit code; made from the rows and the baseline."),
    findings: z
      .array(listedFindingSchema)
      .optional()
      .describe("The failures, each defect once; made from the rows."),
    warnings: z
      .array(
        z.strictObject({
          name,
          policy: name,
          summary: text,
          seedCount: count,
          scenario: name,
          seed,
          replay: text,
          diagnosis: diagnosisSchema.optional(),
        }),
      )
      .optional()
      .describe("The warnings of built-in checks, each once; made from the rows."),
    accounts: z
      .array(
        z.strictObject({
          policy: name,
          noun: text,
          cases: z.array(
            z.strictObject({
              name: text.optional(),
              count: count.optional(),
              ...caseResult,
            }),
          ),
        }),
      )
      .optional()
      .describe("The result of each case of each search; made from the rows."),
    unexercised: z
      .array(unexercisedSchema)
      .optional()
      .describe("The lines of policy files that the runs exercised rarely or never; made from the rows."),
    simpleCases: z.array(listedCasesSchema).optional().describe("For each policy; made from the rows."),
    tested: z
      .array(listedTestedSchema)
      .optional()
      .describe("For services: what was tested of each variant; made from the rows."),
    diagnoses: z
      .array(diagnosisSchema)
      .optional()
      .describe("The explanations of the findings. They depend on the machine."),
    timings: z
      .strictObject({ workers: count, elapsedMs: z.number(), busyMs: z.array(z.number()) })
      .describe("The figures that depend on the computer that ran the campaign."),
  })
  .describe("A campaign of cache-sim, or a part of one.");
