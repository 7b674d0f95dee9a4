/** A container engine: Docker or Podman. Both accept all the flags used here. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import { z } from "zod";
import { tryJson } from "../../../engine/text/try-json.ts";
import { type Computer, locate } from "../../backends/installed/software.ts";
import type { CliProcess } from "../../../cli/context.ts";
import { UsageError } from "../../../cli/usage-error.ts";

export interface Engine {
  readonly program: string;
  /** Whether the engine is rootless, in which case root inside a container maps to the host user. */
  readonly isRootless: boolean;
  readonly isX64: boolean;
}

export const ENGINE_ADVICE =
  "--container needs Docker or Podman, and found neither in PATH: see https://docs.docker.com/get-started/get-docker/ or https://podman.io/docs/installation";

/**
 * The output of `docker info` or `podman info`. The `host` field is Podman's, and the others are Docker's.
 */
const infoSchema = z.object({
  ServerErrors: z.array(z.string()).nullish(),
  OSType: z.string().optional(),
  Architecture: z.string().optional(),
  SecurityOptions: z.array(z.string()).nullish(),
  host: z.object({ arch: z.string(), security: z.object({ rootless: z.boolean() }) }).optional(),
});

export function installedEngines(computer: Computer): string[] {
  const chosen = computer.env["CACHE_SIM_ENGINE"] ?? "";
  const names = ["docker", "podman"].filter((name) => chosen === "" || name === chosen);
  if (names.length === 0)
    throw new UsageError(`CACHE_SIM_ENGINE: expected docker or podman, got "${chosen}"`);
  return names.flatMap(
    (name) => locate({ name, programs: [name, `${name}.exe`], packages: {} }, computer) ?? [],
  );
}

/** Returns the first installed container engine that responds. @throws UsageError if none does */
export function findEngine(computer: Computer): Engine {
  const problems: string[] = [];
  for (const program of installedEngines(computer)) {
    const options = { env: computer.env, encoding: "utf8" } as const;
    const { status, stdout, stderr, error } = spawnSync(program, ["info", "--format", "{{json .}}"], options);
    const info = status === 0 ? infoSchema.safeParse(tryJson(stdout)).data : undefined;
    if (info === undefined || info.ServerErrors?.[0] !== undefined) {
      const why = info?.ServerErrors?.[0] ?? error?.message ?? stderr.trim().split("\n")[0];
      problems.push(`${program} does not answer (${why}): start it, and try again`);
    } else if (info.OSType === "windows") {
      problems.push(`${program} runs Windows containers: switch it to Linux containers`);
    } else {
      const isRootless =
        info.host?.security.rootless ?? info.SecurityOptions?.includes("name=rootless") === true;
      return {
        program,
        isRootless,
        isX64: /^(?:amd64|x86_64)$/.test(info.host?.arch ?? info.Architecture ?? ""),
      };
    }
  }
  throw new UsageError(problems.length === 0 ? ENGINE_ADVICE : `--container: ${problems.join("; ")}`);
}

/** Formats the value of `--mount`, which the engine parses as a line of CSV. */
export function mountArgument(type: "bind" | "volume", source: string, target: string): string {
  return [`type=${type}`, `source=${source}`, `target=${target}`]
    .map((field) => (/[",\n]/.test(field) ? `"${field.replaceAll('"', '""')}"` : field))
    .join(",");
}

export interface EngineCall {
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /**
   * How the command's streams are connected. A "step" is a setup command: it gets no input, and prints to
   * stderr, as stdout may be JSON.
   */
  readonly mode: "step" | "streams" | "terminal";
}

export interface EngineExit {
  readonly code: number;
  /** The exit code that corresponds to a signal that this process received while the engine ran, if any. */
  readonly interruptCode: number | undefined;
}

/**
 * Runs the container engine, forwarding each signal exactly once. A second Ctrl-C would kill the command
 * before its report.
 */
export async function callEngine(
  process: CliProcess,
  { program }: Engine,
  { args, env, mode }: EngineCall,
): Promise<EngineExit> {
  const isWindows = process.platform === "win32";
  const child = spawn(program, args, {
    env: { ...process.env, ...env },
    stdio: mode === "step" ? ["ignore", 2, 2] : "inherit",
    // Detach the engine so that the terminal does not signal it as well. With --tty that is unnecessary,
    // because Ctrl-C arrives as input.
    detached: !isWindows && mode !== "terminal",
  });
  let interruptCode: number | undefined;
  function passOn(signal: NodeJS.Signals): void {
    interruptCode = 128 + constants.signals[signal];
    // On Windows, the console has already delivered the signal to the child.
    if (!isWindows) child.kill(signal);
  }
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
  for (const signal of signals) process.on(signal, passOn);
  try {
    const [code, signal] = (await once(child, "close")) as [number | null, NodeJS.Signals];
    return { code: code ?? 128 + constants.signals[signal], interruptCode };
  } finally {
    for (const signal of signals) process.off(signal, passOn);
  }
}
