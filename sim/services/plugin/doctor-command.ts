/** Implements `doctor`, which lists the software that each backend needs and whether it is installed. */
import { dirname, join, resolve } from "node:path";
import { visible } from "../../campaign/report/text/visible.ts";
import { CONTAINER_VARIABLE } from "../../engine/files/container.ts";
import {
  ADD_CONTAINER,
  COMPILER,
  type Computer,
  installCommand,
  locate,
  unsupportedSystem,
} from "../backends/installed/software.ts";
import { BACKEND_NAMES, type BackendName, HIDDEN_BY, type Need, NEEDS } from "../backends/needs.ts";
import { findPackage } from "../backends/optional-packages.ts";
import { dependsOn } from "../../cli/ci/setup.ts";
import { ENGINE_ADVICE, installedEngines } from "./container/engine.ts";
import { readMachineFiles } from "./container/read-machine-files.ts";
import { type CliContext, printLines, toAction } from "../../cli/context.ts";
import { EXIT, type ExitCode } from "../../cli/exit-code.ts";
import type { DoctorFlags } from "./routes.ts";

interface Examined {
  readonly backend: string;
  readonly status: "ready" | "missing" | "unsupported";
  /** The paths of the installed programs, and the names of the installed npm packages. */
  readonly installed: readonly string[];
  readonly missing: readonly string[];
  /** The shell command that installs the missing software. */
  readonly command: string | null;
  readonly cannotShow: string | null;
}

const SOFTWARE: ReadonlySet<string> = new Set(
  [COMPILER, ...Object.values<Need>(NEEDS).flatMap(({ server }) => server ?? [])].map(({ name }) => name),
);
const CONTAINER_HAS = `In place of installing a server or a compiler, you can ${ADD_CONTAINER}.`;

/** @param from the file from which packages are looked up */
function examine(name: BackendName, from: string, computer: Computer): Examined {
  const { title, server, packages = [] }: Need = NEEDS[name];
  const common = { backend: title, cannotShow: name === "pglite" ? HIDDEN_BY.pglite : null };
  const isUnsupported =
    name === "sqlite"
      ? computer.platform === "win32"
      : server !== undefined && unsupportedSystem(computer) !== undefined;
  if (isUnsupported) return { ...common, status: "unsupported", installed: [], missing: [], command: null };
  const software = server === undefined ? (name === "sqlite" ? [COMPILER] : []) : [server, COMPILER];
  const absent = software.filter((each) => locate(each, computer) === undefined);
  const lacking = packages.filter((each) => findPackage(each, from) === null);
  const missing = [...absent.map((each) => each.name), ...lacking];
  const command =
    lacking.length > 0 ? `npm install --save-dev ${lacking.join(" ")}` : installCommand(absent, computer);
  return {
    ...common,
    status: missing.length === 0 ? "ready" : "missing",
    installed: [
      ...software.flatMap((each) => locate(each, computer) ?? []),
      ...packages.filter((each) => !lacking.includes(each)),
    ],
    missing,
    command: missing.length === 0 ? null : command,
  };
}

function linesOf({ backend, status, installed, missing, command, cannotShow }: Examined): string[] {
  const details = [
    ...(status === "unsupported" ? [`it cannot run on this platform: ${ADD_CONTAINER}`] : []),
    ...(installed.length > 0 ? [`installed: ${installed.join(", ")}`] : []),
    ...(missing.length > 0 ? [`missing: ${missing.join(", ")}`, `run: ${command}`] : []),
    ...(cannotShow === null ? [] : [`cannot show ${cannotShow}`]),
  ];
  return [`${status.padEnd(13)}${backend}`, ...details.map((line) => `${" ".repeat(15)}${line}`)];
}

async function doctor({ process }: CliContext, { system = [], json }: DoctorFlags): Promise<ExitCode> {
  const { platform, arch, versions, env } = process;
  const cwd = process.cwd();
  const files = system.length === 0 ? [join(cwd, "package.json")] : system.map((file) => resolve(cwd, file));
  const rows = files.flatMap((file) => {
    const used = system.length === 0 ? new Set(BACKEND_NAMES) : readMachineFiles([file]).backends;
    if (["sqlite3", "better-sqlite3"].some((name) => dependsOn(dirname(file), name))) used.add("sqlite");
    return BACKEND_NAMES.filter((name) => used.has(name)).map((name) => examine(name, file, process));
  });
  const backends = [...new Map(rows.map((row) => [JSON.stringify(row), row])).values()];
  const engines = installedEngines(process);
  const isInContainer = CONTAINER_VARIABLE in env;
  if (json) {
    const facts = { platform, arch, node: versions.node, isInContainer, backends, engines, warnings: [] };
    printLines(process.stdout, [JSON.stringify({ kind: "cache-sim-doctor", version: 1, ...facts }, null, 2)]);
  } else {
    const found = `For --container, PATH has ${engines.join(" and ")}. To see whether that works, add --container to this command.`;
    const engine = engines.length === 0 ? ENGINE_ADVICE : found;
    const lacksSoftware = backends.some(({ missing }) => missing.some((name) => SOFTWARE.has(name)));
    const lines = [
      `Node.js ${versions.node} on ${platform} ${arch}${isInContainer ? ", in the container" : ""}`,
      "",
      ...backends.flatMap(linesOf),
      ...(backends.length === 0 ? [] : [""]),
      "program(), http() and cache() need only Node.js.",
      ...(isInContainer ? [] : [...(lacksSoftware ? [CONTAINER_HAS] : []), engine]),
    ];
    printLines(process.stdout, lines.map(visible));
  }
  const isReady = backends.every(({ status }) => status === "ready");
  return system.length === 0 || isReady ? EXIT.ok : EXIT.violation;
}

export default toAction(doctor);
