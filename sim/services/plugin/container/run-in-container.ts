/**
 * Implements `--container`: builds the image, installs the packages, and reruns the command there without a
 * network.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ARGUMENTS_VARIABLE, CONTAINER_VARIABLE } from "../../../engine/files/container.ts";
import { RUNNER_VARIABLES } from "../../../engine/files/log-commands.ts";
import { cacheFolder, hashOf } from "../../../engine/files/disk-cache.ts";
import { writeNewSource } from "../../../engine/files/write-file.ts";
import { repositoryRoot } from "../../../cli/ci/checkout.ts";
import { type CliContext, type CliProcess, printLines, toAction } from "../../../cli/context.ts";
import type { ExitCode } from "../../../cli/exit-code.ts";
import { UsageError } from "../../../cli/usage-error.ts";
import { callEngine, type EngineExit, type Engine, findEngine, mountArgument } from "./engine.ts";
import { containerSetup, HOME } from "./environment.ts";
import { hostPaths } from "./host-paths.ts";

/**
 * Environment variables to pass into the container. Only their names go on the command line, so that their
 * values stay private.
 */
const FOR_INSTALL = ["NPM_TOKEN", "NODE_AUTH_TOKEN"];
const FOR_RUN = [
  "CI",
  "COLUMNS",
  "FORCE_COLOR",
  "NO_COLOR",
  "TZ",
  "CACHE_SIM_SHOW_SECRETS",
  ...RUNNER_VARIABLES,
];

/**
 * A shell script that executes the nearest installed cache-sim directly. Going through `npx` would intercept
 * its signals.
 */
const START =
  'd=$PWD; until [ -z "$d" ] || [ -x "$d/node_modules/.bin/cache-sim" ]; do d=${d%/*}; done; exec "$d/node_modules/.bin/cache-sim"';

/** The exit codes that mean that the container engine could not start the command. */
const NOT_STARTED: ReadonlySet<number> = new Set([125, 126, 127]);

async function runInContainer({ process, takeOver }: CliContext, args: readonly string[]): Promise<ExitCode> {
  const cwd = process.cwd();
  const root = repositoryRoot(cwd);
  const { inside, argumentsInside, variables: forPaths } = hostPaths(root, process.platform);
  const words = [...(cacheFolder() === null ? ["--no-cache"] : []), ...argumentsInside(args, cwd)];
  const engine = findEngine(process);
  const [uid = 0, gid = 0] = engine.isRootless ? [] : [process.getuid?.(), process.getgid?.()];
  const isInit = args[0] === "init";
  const { dockerfile, covered, update } = containerSetup({
    cwd,
    // With `init`, the file that `--system` names may not exist yet, so do not read it.
    systems: isInit ? [] : valuesOf("--system", args),
    servers: isInit ? "all" : args.includes("--real") ? "real" : "used",
    nodeVersion: process.versions.node,
    isX64: engine.isX64,
    uid,
    inside,
  });
  const image = `localhost/cache-sim:${hashOf(dockerfile)}`;
  const volume = (path: string): string =>
    `cache-sim-${hashOf(JSON.stringify([path, uid, process.versions.modules]))}`;
  const mounts = [
    mountArgument("bind", root, inside(root)),
    mountArgument("volume", volume(root), HOME),
    ...covered.map((folder) => mountArgument("volume", volume(folder), inside(folder))),
  ];
  const runArgs = (flags: readonly string[], variables: readonly string[], script: string): string[] => [
    "run",
    "--rm",
    "--init",
    "--pull=never",
    `--user=${uid}:${gid}`,
    `--workdir=${inside(cwd)}`,
    // Without this, SELinux would deny the container access to the repository.
    "--security-opt=label=disable",
    ...mounts.map((mount) => `--mount=${mount}`),
    ...flags,
    ...[`HOME=${HOME}`, ...variables].map((variable) => `--env=${variable}`),
    image,
    "sh",
    "-c",
    script,
  ];
  const present = (names: readonly string[]): string[] => names.filter((name) => name in process.env);

  // Create the mount points now, because the container engine would create them as root.
  for (const folder of covered) mkdirSync(folder, { recursive: true });
  takeOver();
  const steps = {
    "build its image": () => buildImage(process, engine, image, dockerfile),
    "install the packages": () =>
      callEngine(process, engine, {
        args: runArgs([], ["CI=1", ...present(FOR_INSTALL)], update(outputsIn(args))),
        mode: "step",
      }),
  };
  for (const [what, step] of Object.entries(steps)) {
    const { code, interruptCode } = await step();
    if (interruptCode !== undefined) return interruptCode as ExitCode;
    if (code !== 0)
      throw new UsageError(`--container could not ${what} (exit code ${code}): the cause is above`);
  }

  const hasTerminal = [process.stdin, process.stdout, process.stderr].every(({ isTTY }) => isTTY);
  const flags = ["--network=none", "--interactive", ...(hasTerminal ? ["--tty"] : [])];
  const { code } = await callEngine(process, engine, {
    args: runArgs(
      flags,
      [`${CONTAINER_VARIABLE}=1`, ARGUMENTS_VARIABLE, ...forPaths, ...present(FOR_RUN)],
      START,
    ),
    env: { [ARGUMENTS_VARIABLE]: JSON.stringify(words) },
    mode: hasTerminal ? "terminal" : "streams",
  });
  if (NOT_STARTED.has(code))
    throw new UsageError(`--container could not start the command (exit code ${code}): the cause is above`);
  return code as ExitCode;
}

function valuesOf(flag: string, args: readonly string[]): string[] {
  return args.flatMap((word, at) =>
    args[at - 1] === flag ? word : word.startsWith(`${flag}=`) ? word.slice(flag.length + 1) : [],
  );
}

function outputsIn(args: readonly string[]): string[] {
  const folders = ["--reports", "--corpus", "--folder", "--out"].flatMap((flag) => valuesOf(flag, args));
  const files = valuesOf("--output", args).map((output) => output.slice(output.indexOf("=") + 1));
  return ["reports", "hunt", ...folders, ...files];
}

/**
 * Builds the image unless it exists. The build context holds only the Dockerfile, so no project file can end
 * up in the image.
 */
async function buildImage(
  process: CliProcess,
  engine: Engine,
  image: string,
  dockerfile: string,
): Promise<EngineExit> {
  const { status } = spawnSync(engine.program, ["image", "inspect", image], {
    env: process.env,
    stdio: "ignore",
  });
  if (status === 0) return { code: 0, interruptCode: undefined };
  printLines(process.stderr, [`Building the image ${image}, which later commands reuse.`]);
  const folder = mkdtempSync(join(tmpdir(), "cache-sim-image-"));
  try {
    writeNewSource(join(folder, "Dockerfile"), dockerfile);
    return await callEngine(process, engine, { args: ["build", `--tag=${image}`, folder], mode: "step" });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

export default toAction(runInContainer);
