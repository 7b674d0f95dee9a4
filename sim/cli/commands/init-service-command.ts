/** `init` and `init service`: writes a machine file for the project in this folder, and tries it. */
import { existsSync } from "node:fs";
import { extname, join, resolve, sep } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { cache } from "../../cache/adapter/cache-machine.ts";
import { UnreadableError } from "../../engine/files/env-file.ts";
import { shippedFile } from "../../engine/files/shipped-files.ts";
import { discover, type Discovery } from "../../services/init/discover.ts";
import { InitError, isFile } from "../../services/init/draft.ts";
import { machineFile } from "../../services/init/machine-file.ts";
import { backendCall, programOf } from "../../services/init/machines.ts";
import { requireInstalled } from "../../services/init/project/manifest.ts";
import { readProject } from "../../services/init/project/read-project.ts";
import { prove } from "../../services/init/prove.ts";
import { ProgramError } from "../../services/nodejs/program/program-error.ts";
import { SystemFileError } from "../../engine/registry/custom/own-system.ts";
import { counted } from "../../campaign/report/text/units.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { givenSecrets } from "../../engine/text/secrets.ts";
import { shortened } from "../../engine/text/shortened.ts";
import { type CliContext, printLines, toAction } from "../context.ts";
import { EXIT, type ExitCode } from "../exit-code.ts";
import { createStatusLine } from "../status-line.ts";
import { UsageError } from "../usage-error.ts";
import { writeNew } from "./write-skeleton.ts";

const LINE_LENGTH_MAX = 1200;

async function initService(context: CliContext, program: string | undefined): Promise<ExitCode> {
  const { stdout, stderr } = context.process;
  const root = context.process.cwd();
  const { draft, file, read } = readProject(root, program === undefined ? undefined : entryOf(program, root));
  if (existsSync(join(root, file))) throw new UsageError(`${file} exists: move it, or change it by hand`);
  requireInstalled(draft.apps[0].folder);
  givenSecrets.note(draft.apps.map((app) => app.secrets));
  const shown = (line: string): string =>
    visible(
      shortened(
        stripVTControlCharacters(line)
          .replaceAll(root + sep, "")
          .replaceAll(/\s*\n\s*/g, " "),
        LINE_LENGTH_MAX,
      ),
    );
  const print = (...lines: string[]): void => printLines(stdout, lines.map(shown));
  const items = (lines: Iterable<string>): string[] => [...lines].map((line) => `  - ${line}`);
  if (read.length > 0) print(`Read ${read.join(", ")}.`);

  const status = createStatusLine(stderr);
  const discovery = await discover(draft, join(root, file), cache, (count) =>
    status.show(`Boot ${count} in the simulator`),
  ).finally(status.clear);
  await writeNew(context, file, machineFile(file, discovery));
  const { notes } = discovery.draft;
  print(...summaryOf(file, discovery), ...(notes.size === 0 ? [] : ["", "To check:", ...items(notes)]), "");

  status.show("A run without faults");
  const proof =
    discovery.problem === undefined ? await prove(`./${file}`) : { share: 0, lines: [discovery.problem] };
  status.clear();
  const works = proof.share > 0;
  print(
    proof.share >= 0.5 ? "It works:" : works ? "It works in part:" : "It does not work yet:",
    ...items(proof.lines),
    "",
  );
  if (works)
    print(
      "Next, look for bugs. This searches for races first, then injects crashes, partitions and delays:",
      `  npx cache-sim run --system ./${file} --time-budget 2m`,
    );
  else
    print(
      `Correct the project or its example of .env, delete ${file} and run this again. Or edit the file, and try it:`,
      `  npx cache-sim run calm --system ./${file} --seed 1`,
    );
  // With FILE, 0 has always meant that the file is written.
  return works || program !== undefined ? EXIT.ok : EXIT.violation;
}

function entryOf(program: string, root: string): string {
  const path = resolve(root, shippedFile(program, root) ?? program);
  if (!existsSync(path))
    throw new InitError(`FILE ${program}: there is no such file; paths start at ${root}`);
  if (isFile(path) && /^$|^\.[cm]?[jt]sx?$/.test(extname(path))) return path;
  throw new InitError(
    `FILE ${program}: expected the file with which a Node.js program begins, such as src/server.ts`,
  );
}

function summaryOf(file: string, { draft, api }: Discovery): string[] {
  const [first, ...others] = draft.apps;
  const machines = [
    ...others.map((app) => `${app.name} (${programOf(draft, app).program})`),
    ...draft.backends
      .filter(({ leftOut }) => leftOut === undefined)
      .map((backend) => `${backend.name} (${backendCall(draft, backend).maker})`),
  ];
  const source = api?.description === undefined ? "" : ` from ${api.description.source}`;
  const routes = api === undefined ? "" : `: ${counted(api.count, "route")}${source} on port ${api.port}`;
  return [
    `${file} runs ${programOf(draft, first).program} on a simulated machine${routes}.`,
    ...(machines.length === 0 ? [] : [`Other machines: ${machines.join(", ")}.`]),
  ];
}

export default toAction((context, _flags: object, program?: string) =>
  initService(context, program).catch((error: unknown) => {
    const isOfUser = [InitError, UnreadableError, ProgramError, SystemFileError].some(
      (kind) => error instanceof kind,
    );
    throw isOfUser ? new UsageError((error as Error).message) : error;
  }),
);
