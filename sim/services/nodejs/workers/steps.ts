/** `migrate && start`: programs that run on a machine, one after the other, before its own program starts. */
import { basename, dirname } from "node:path/posix";
import { Readable } from "node:stream";
import { createEnvironment } from "../process/environment.ts";
import type { Program } from "../program/program.ts";
import { fsOf, type ProgramInstance, runningInstance } from "../program-instance.ts";
import { startChild } from "./child.ts";

export interface StartupStep {
  /** Those of `setup` come first, and run once for each disk. */
  readonly option: "setup" | "before";
  readonly program: Program;
  readonly args: readonly string[];
  /** Besides the variables of the machine. */
  readonly env: Readonly<Record<string, string>>;
  /** Null for the folder in which the machine's program starts. */
  readonly folder: string | null;
}

/** It is on the disk, so that a machine which has lost that is set up again. */
const SETUP_MARK = "/var/lib/setup-done";

export const inputText = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join("");

/** As after `echo LINE |`. */
export function withInput(program: Program, lines: readonly string[] | undefined): Program {
  if (lines === undefined) return program;
  const start: Program["start"] = (modules) => {
    const stdin = Readable.from([Buffer.from(inputText(lines))], { objectMode: false });
    Object.assign(modules.builtIn("process"), { stdin: Object.assign(stdin, { fd: 0 }) });
    return program.start(modules);
  };
  return { ...program, start };
}

/** An installation lies long before any crash, so all that it has written is safe. */
function finishSetup(instance: ProgramInstance): void {
  fsOf(instance).mkdirSync(dirname(SETUP_MARK), { recursive: true });
  fsOf(instance).writeFileSync(SETUP_MARK, "");
  instance.machine.disk.files.syncAll();
}

/** If a step fails, the program ends with its code and does not start, as in a shell. */
export function withSteps(program: Program, steps: readonly StartupStep[]): Program {
  if (steps.length === 0) return program;
  const start: Program["start"] = (modules) =>
    new Promise((resolve, reject) => {
      const instance = runningInstance() as ProgramInstance;
      function run([step, ...later]: readonly StartupStep[]): void {
        if (step === undefined) return void program.start(modules).then(resolve, reject);
        instance.hold(1, "ProcessWrap");
        startChild(instance, {
          machine: instance.machine,
          isThread: false,
          failsAlone: true,
          file: step.program.file,
          folder: step.folder ?? instance.folder,
          start: (own) => step.program.start(own),
          args: step.args,
          execArgv: [],
          env: createEnvironment({ ...(instance.env as Record<string, string>), ...step.env }),
          divert: () => false,
          ended({ code, signal }) {
            if (code === 0) {
              if (step.option === "setup" && later[0]?.option !== "setup") finishSetup(instance);
              run(later);
              return instance.hold(-1, "ProcessWrap");
            }
            const process = instance.builtIn("process") as NodeJS.Process;
            const how = signal === null ? `with code ${code}` : `by ${signal}`;
            process.stderr.write(`${basename(step.program.file)} of "${step.option}" ended ${how}\n`);
            process.exit(code ?? 1);
          },
        });
      }
      run(steps.filter(({ option }) => option === "before" || !fsOf(instance).existsSync(SETUP_MARK)));
    });
  return { ...program, start };
}
