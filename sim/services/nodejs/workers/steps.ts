/** `migrate && start`: programs that run on a machine, one after the other, each time before its own program starts. */
import { basename } from "node:path";
import { createEnvironment } from "../process/environment.ts";
import type { Program } from "../program/program.ts";
import { type ProgramInstance, runningInstance } from "../program-instance.ts";
import { startChild } from "./child.ts";

export interface Step {
  readonly program: Program;
  readonly args: readonly string[];
  /** Besides the variables of the machine. */
  readonly env: Readonly<Record<string, string>>;
  /** Null for the folder in which the machine's program starts. */
  readonly folder: string | null;
}

/** If a step fails, the program ends with its code and does not start, as in a shell. */
export function withSteps(program: Program, steps: readonly Step[]): Program {
  if (steps.length === 0) return program;
  const start: Program["start"] = (modules) =>
    new Promise((resolve, reject) => {
      const instance = runningInstance() as ProgramInstance;
      function run([step, ...later]: readonly Step[]): void {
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
              run(later);
              return instance.hold(-1, "ProcessWrap");
            }
            const process = instance.builtIn("process") as NodeJS.Process;
            const how = signal === null ? `with code ${code}` : `by ${signal}`;
            process.stderr.write(`${basename(step.program.file)} of "before" ended ${how}\n`);
            process.exit(code ?? 1);
          },
        });
      }
      run(steps);
    });
  return { ...program, start };
}
