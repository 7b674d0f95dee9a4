/**
 * Replays a recorded test suite, and adds what the program needs to run alone: stubs for what the tests
 * mocked, and its addresses.
 */
import { SystemFileError } from "../../../engine/registry/custom/own-system.ts";
import { type Seen, watchProgram } from "../../init/observe/watch-program.ts";
import { withoutPlace } from "../../init/prove.ts";
import { bindServices } from "../../machine-file/bind-services.ts";
import { forgetInputs } from "../../nodejs/files/inputs.ts";
import { forgetOwnCode } from "../../nodejs/program/module-code.ts";
import { ProgramError } from "../../nodejs/program/program-error.ts";
import type { ReplaySummary } from "../../workloads/recorded-tests/summary.ts";
import type { ServiceRecording } from "../recording.ts";
import { noteOf } from "../../workloads/generated-workload.ts";

export interface Tried extends ReplaySummary {
  readonly seen: Seen | undefined;
  readonly expectedCount?: number | undefined;
}

export async function tryRecording(file: string): Promise<Tried> {
  let summary: Omit<Tried, "seen"> = { writeCount: 0, workedCount: 0, notes: [] };
  let seen: Seen | undefined;
  forgetOwnCode();
  forgetInputs();
  try {
    const { notes = [] } = await bindServices(file, {
      ofTests: {
        watch: (program) => ({ seen } = watchProgram(program, () => false)).program,
        onSummary: (given, expectedCount) => void (summary = { ...given, expectedCount }),
      },
    });
    return { ...summary, seen, notes: notes.map((note) => withoutPlace(file, note)) };
  } catch (error) {
    if (!(error instanceof SystemFileError || error instanceof ProgramError)) throw error;
    return { ...summary, seen, notes: [withoutPlace(file, error.message)] };
  }
}

/**
 * Adds the addresses that the program connected to in the replay. Returns undefined if there are no new ones.
 */
export function withReached(recording: ServiceRecording, { seen }: Tried): ServiceRecording | undefined {
  const { reached = [] } = recording.tests ?? {};
  const more = [...(seen?.targets.values() ?? [])].filter(
    ({ host, port, kind }) =>
      kind !== undefined &&
      !seen?.listening.has(port) &&
      !reached.some((each) => each.host === host && each.port === port),
  );
  return more.length === 0
    ? undefined
    : { ...recording, tests: { ...recording.tests, reached: [...reached, ...more] } };
}

/**
 * If no write works, returns the recording with the program's shell commands stubbed out, as its tests did
 * not need them.
 */
export function withCommands(
  recording: ServiceRecording,
  { seen, workedCount }: Tried,
): ServiceRecording | undefined {
  const [program, ...others] = recording.programs;
  const lines = [...new Set(seen?.commands)].filter((line) => !Object.hasOwn(program.commands, line));
  if (workedCount > 0 || lines.length === 0) return undefined;
  const commands = { ...program.commands, ...Object.fromEntries(lines.map((line) => [line, ""])) };
  return {
    ...recording,
    programs: [{ ...program, commands }, ...others],
    notes: [
      ...recording.notes,
      ...noteOf("the program runs these commands, which do nothing in the simulator", lines),
    ],
  };
}

/**
 * Sets NODE_ENV to development, since many programs neither listen nor connect in test mode. Undefined unless
 * it was `test`.
 */
export function outsideOfTests(recording: ServiceRecording): ServiceRecording | undefined {
  const [program, ...others] = recording.programs;
  const { VITEST: _vitest, NODE_TEST_CONTEXT: _node, ...rest } = program.variables;
  if (rest["NODE_ENV"] !== "test") return undefined;
  return {
    ...recording,
    programs: [{ ...program, variables: { ...rest, NODE_ENV: "development" } }, ...others],
    notes: [
      ...recording.notes,
      "the program runs with NODE_ENV=development, since no write works with NODE_ENV=test",
    ],
  };
}
