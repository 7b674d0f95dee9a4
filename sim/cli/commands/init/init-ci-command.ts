import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { isSubjectFile } from "../../../engine/contract/subject-file.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import { counted } from "../../../campaign/report/text/units.ts";
import { visible } from "../../../campaign/report/text/visible.ts";
import { writeSourceWhole } from "../../../engine/files/write-file.ts";
import { repositoryRoot } from "../../ci/checkout.ts";
import { MAIN_FILE } from "../../ci/gitlab/configuration.ts";
import { fitIntoGitLab } from "../../ci/gitlab/fit.ts";
import { nodeMajorForCache } from "../../ci/node-version.ts";
import { type ProjectFiles, projectFiles } from "../../ci/project-files.ts";
import { hasCacheSim, projectSetup } from "../../ci/setup.ts";
import { type LoadJobs, type Target, ciTargets, type CiSubject, testsCache } from "../../ci/targets.ts";
import { type CiFile, ciFiles } from "../../ci/templates.ts";
import { type CliContext, printLines, toAction, silencing } from "../../context.ts";
import { EXIT, type ExitCode } from "../../exit-code.ts";
import type { InitCiFlags, CiServer } from "../../routes/init.ts";
import { UsageError } from "../../usage-error.ts";
import { relativePath, subjectPath } from "../../user-subjects.ts";
import { prepareCampaign } from "../run/prepare/prepare-campaign.ts";
import { ownCommand } from "../../../campaign/report/text/command-line.ts";
import { writeOrThrow } from "../../write-problem.ts";
import { plugin } from "../../plugin/registered.ts";

/** The maximum size of a job matrix on GitLab. GitHub allows 256. */
const TARGETS_MAX = 200;

const IN_SHARDS = "Four shards replay the regressions, run every scenario, and hunt for 4 minutes in all.";

const NEXT: Readonly<Record<CiServer, readonly string[]>> = {
  github: [
    "Commit these files. On a pull request, each job replays regressions, searches for about 5 minutes,",
    "and fails on findings that the base commit does not have.",
    "A nightly job hunts for an hour, and opens an issue for each new finding.",
  ],
  gitlab: [
    "Commit the changes. For each change, a target replays its regressions, searches for about 5 minutes,",
    "and fails on findings that the base commit does not have.",
    "In a scheduled pipeline (Build > Pipeline schedules) it hunts for an hour.",
  ],
  kubernetes: [
    "Set the image in kubernetes/cache-sim.yaml to one that has your project, installed and built, and run:",
    "  bash kubernetes/cache-sim.sh",
    IN_SHARDS,
    "For a nightly run, set HUNT_SECONDS=3600.",
  ],
  slurm: [
    "In the folder of the project, installed and built, run:",
    "  bash slurm/cache-sim.sh",
    IN_SHARDS,
    "For a nightly run, set HUNT_SECONDS=3600.",
  ],
};

const NOTHING_FOUND = [
  "This project has no system, policy or scenario yet, so the jobs test only the cache that comes with cache-sim.",
  "Tests of simulate() and checkCaching() need no job of their own: they run with your other tests.",
  "To test other code, run `npx cache-sim init`, and then this command with --force.",
];

/** Writes CI jobs for the systems and policies that the flags name, or else for all those in the project. */
async function initCi(context: CliContext, flags: InitCiFlags, server: CiServer): Promise<ExitCode> {
  const { stdout, stderr, versions } = context.process;
  const cwd = context.process.cwd();
  const hasCheckout = server === "github" || server === "gitlab";
  const root = hasCheckout ? repositoryRoot(cwd) : cwd;
  const host = server === "gitlab" ? { server, ...fitIntoGitLab(root) } : { server };
  const gitlab = host.server === "gitlab" ? host : undefined;
  const found = projectFiles(cwd);
  const named = namedBy(flags, cwd);
  const tested = named.length > 0 ? named : testedIn(found);
  if (tested.length > TARGETS_MAX) {
    throw new UsageError(`${tested.length} systems and policies: name at most ${TARGETS_MAX} with --system`);
  }
  // The notes printed while preparing a campaign belong in the CI job's log, not in this command's output.
  const quiet = silencing("stderr", context);
  const load: LoadJobs = async (given, words) =>
    (await prepareCampaign(quiet, given, words, { fallsBackToTrials: true })).jobs;
  const campaign = await ciTargets(tested, found.yamls, cwd, load).catch((error: unknown) => {
    if (!(error instanceof UsageError) || named.length > 0) throw error;
    throw new UsageError([
      ...error.lines,
      "Nothing was written. Fix that, or choose with --system and --policy.",
    ]);
  });
  const { targets } = campaign;
  const subjects = new Set(targets.flatMap(({ jobs }) => jobs.map(({ system, policy }) => system ?? policy)));
  const own = [...subjects].filter(isSubjectFile);
  const state = hasCheckout
    ? await (await plugin.loadCiSupport?.())?.recordedStateOf(cwd, own, flags)
    : undefined;
  if (state === undefined && (flags.prepare ?? flags.start) !== undefined)
    throw new UsageError("--prepare and --start are for a recorded system, on GitHub or GitLab");
  const runningMajor = Number.parseInt(versions.node, 10);
  // A user's own system may depend on the Node.js version, so CI uses the running version, under which the
  // system has just been loaded successfully.
  const nodeMajor = targets.every(({ jobs }) => testsCache(jobs))
    ? nodeMajorForCache(cwd, runningMajor)
    : runningMajor;
  const setup = { ...(await projectSetup(cwd, own, nodeMajor)), state };
  const files = ciFiles(host, campaign, setup).map(({ file, text }) => {
    return { file: relative(cwd, join(root, file)), text };
  });
  writeAll(files, cwd, flags.force);
  const mainFile = relative(cwd, join(root, MAIN_FILE));
  if (gitlab?.mainText !== undefined) writeAll([{ file: mainFile, text: gitlab.mainText }], cwd, true);

  const { debianPackages = [], condaPackages = [] } = setup.servers ?? {};
  const lines = [
    ...(targets[0]?.name === "shipped-cache" && tested.length === 0 ? NOTHING_FOUND : []),
    `The jobs test ${counted(targets.length, "target")}:`,
    ...targets.flatMap(targetLines),
    ...debianPackages.map((name) => `The jobs need the Debian package ${name}.`),
    ...condaPackages.map((name) => `The jobs need the conda-forge package ${name}.`),
    ...(hasCheckout
      ? [
          `Each job first sets up the project by running: ${setup.steps.map(({ command }) => command).join(", ")}`,
        ]
      : []),
    ...(state?.remarks ?? []),
    "",
    ...files.map(({ file }) => `written: ${file}`),
    ...(gitlab?.mainText === undefined ? [] : [`changed: ${mainFile}, to include it`]),
    "",
    ...(gitlab?.lines ?? []),
    ...NEXT[server],
    ...targets.flatMap(({ name, hasOnlyTrials }) =>
      hasOnlyTrials === true
        ? `${name} has recorded tests, so its job uses cache-sim run but not cache-sim hunt.`
        : [],
    ),
  ];
  printLines(stdout, lines.map(visible));
  const remarks = [
    ...(named.length > 0 ? [] : found.helpers.map((file) => `left out: ${file}, which exports no system`)),
    ...campaign.remarks,
    ...(gitlab?.placement.remarks ?? []),
    ...(hasCacheSim(cwd)
      ? []
      : ["package.json does not have cache-sim, which the jobs need: add it to devDependencies"]),
  ];
  printLines(stderr, remarks.map(visible));
  return EXIT.ok;
}

function namedBy({ system = [], variant = [], policy = [] }: InitCiFlags, cwd: string): CiSubject[] {
  if (variant.length > 0 && system.length !== 1) {
    throw new UsageError(`--variant ${variant[0]}: only a system has variants: give one --system FILE`);
  }
  return [
    ...[...new Set(system.map((file) => relativePath(file, cwd)))].map((file) => ({ system: file, variant })),
    ...[...new Set(policy.map((name) => subjectPath(name, cwd)))].map((name) => ({ policy: [name] })),
  ];
}

function testedIn({ systems, policies }: ProjectFiles): CiSubject[] {
  return [...systems.map((system) => ({ system })), ...policies.map((file) => ({ policy: [file] }))];
}

function targetLines({ name, args, jobs }: Target): string[] {
  const scenarios = counted(new Set(jobs.map(({ scenario }) => scenario.name)).size, "scenario");
  const subjects = [...new Set(jobs.map(({ policy }) => subjectName(policy)))].join(", ");
  return [`  ${name}: ${scenarios} with ${subjects}`, `    ${ownCommand("run", ...args)}`];
}

/** Writes the files. Without `force`, nothing is written if any of them already exists. */
function writeAll(files: readonly CiFile[], cwd: string, force: boolean): void {
  const taken = force ? [] : files.filter(({ file }) => existsSync(join(cwd, file)));
  if (taken.length > 0) {
    throw new UsageError(
      taken.map(({ file }) => `${file} exists, so nothing was written; --force replaces it`),
    );
  }
  for (const { file, text } of files) {
    // Write without redaction: the files contain no secrets, and a CI cache `key` would be mistaken for one.
    writeOrThrow(file, () => writeSourceWhole(join(cwd, file), text));
  }
}

export default toAction(initCi);
