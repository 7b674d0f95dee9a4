/**
 * Takes requests that were recorded from a user's tests, writes the file that describes the simulated
 * machines, replays the requests on them, and reports which requests the search for bugs can use.
 */
import { ownCommand } from "../../../campaign/report/text/command-line.ts";
import { readUserText } from "../../../engine/files/env-file.ts";
import { rewrite } from "../../init/existing/rewrite.ts";
import { hasGuard, withGuards } from "../../init/existing/working-writes.ts";
import { join } from "../../nodejs/host/paths.ts";
import { type ServiceRecording, updateRecording } from "../../record/recording.ts";
import {
  outsideOfTests,
  type Tried,
  tryRecording,
  withCommands,
  withReached,
} from "../../record/tests/try-recording.ts";
import { writeFiles, type Written } from "../../record/write-files.ts";
import { countSearchedWrites } from "../init/count-searched-writes.ts";
import { UsageError } from "../../../cli/usage-error.ts";

/**
 * The maximum number of replays. Once one external API is mocked, a request may reach another, which needs a
 * further replay.
 */
const ROUNDS_MAX = 4;

interface Attempt {
  readonly recording: ServiceRecording;
  readonly written: Written;
  readonly tried: Tried;
}

/**
 * @param path the path of the file that describes the simulated machines, as the user would type it
 * @throws UsageError if the service's entry point is unknown
 */
export async function replayTests(
  root: string,
  file: string,
  path: string,
  recorded: ServiceRecording,
  stderr: NodeJS.WriteStream,
): Promise<Attempt> {
  if (recorded.programs[0].entry === "")
    throw new UsageError([
      "The tests are recorded, but they do not show which file starts the service, and no script leads to one. Name it:",
      `  ${ownCommand("record", "--system", path, "--entry", "./src/server.js")}`,
    ]);
  async function attempt(recording: ServiceRecording, round = 1): Promise<Attempt> {
    const written = await writeFiles(root, file, recording);
    const tried = await tryRecording(path);
    const next =
      round < ROUNDS_MAX ? (withReached(recording, tried) ?? withCommands(recording, tried)) : undefined;
    return next === undefined ? { recording, written, tried } : attempt(next, round + 1);
  }
  let best = await attempt(recorded);
  const other = best.tried.workedCount === 0 ? outsideOfTests(best.recording) : undefined;
  if (other !== undefined) {
    const second = await attempt(other);
    if (second.tried.workedCount > 0) best = second;
    else {
      await writeFiles(root, file, best.recording);
      const { notes } = best.tried;
      const more = second.tried.notes.flatMap((note) =>
        notes.includes(note) ? [] : `with NODE_ENV=development: ${note}`,
      );
      best = { ...best, tried: { ...best.tried, notes: [...notes, ...more] } };
    }
  }
  updateRecording(root, file, best.recording);
  const text = readUserText(join(root, file), file);
  // Update the number of writes that the file requires to work only if that number has grown. CI makes a new
  // recording each time, and a worse recording must not lower the requirement.
  if (best.tried.workedCount > (best.tried.expectedCount ?? 0)) {
    const searchedWrites = hasGuard(file, text, "searchedWrites")
      ? 0
      : await countSearchedWrites(stderr, path);
    rewrite(
      join(root, file),
      withGuards(file, text, { workingWrites: best.tried.workedCount, searchedWrites }).text,
    );
  }
  return best;
}
