/**
 * Adds stubs for third-party APIs that only delayed jobs call. A recording ends before those calls, but a
 * replay can wait.
 */
import { readUserText } from "../../engine/files/env-file.ts";
import { rewrite } from "../init/existing/rewrite.ts";
import { type Seen, watchProgram } from "../init/observe/watch-program.ts";
import { type Proof, prove } from "../init/prove.ts";
import { forgetInputs } from "../nodejs/files/inputs.ts";
import { join } from "../nodejs/host/paths.ts";
import { isLoopback } from "../nodejs/net/addressing.ts";
import type { ServiceRecording } from "./recording.ts";
import { writeFiles } from "./write-files.ts";

/** Replays the machine file at `path`, and adds stubs for any hosts that its delayed jobs call. */
export async function proveWithLateProviders(
  root: string,
  file: string,
  path: string,
  recording: ServiceRecording,
): Promise<Proof> {
  const all: Seen[] = [];
  let known: readonly string[] = [];
  const proof = await prove(path, {
    watchJobs(given, hosts) {
      const { program, seen } = watchProgram(given, () => false);
      all.push(seen);
      known = hosts;
      return program;
    },
  });
  const late = [...new Map(all.flatMap(({ targets }) => [...targets])).values()].filter(
    ({ kind, host, port }) =>
      kind === "http" &&
      !known.includes(host) &&
      !(isLoopback(host) && all.some(({ listening }) => listening.has(port))),
  );
  if (late.length === 0) return proof;
  const text = readUserText(join(root, file), file);
  await writeFiles(root, file, { ...recording, late });
  forgetInputs();
  const second = await prove(path);
  const addresses = late.map(({ host, port }) => `${host}:${port}`).join(", ");
  const noted = (kept: Proof, note: string): Proof => ({
    ...kept,
    lines: [...kept.lines, `no call to ${addresses} was recorded, but the replay makes one. ${note}`],
  });
  if (second.share >= proof.share)
    return noted(
      second,
      `A stub in ${file} responds with only an id: give it the routes that the service needs`,
    );
  rewrite(join(root, file), text);
  return noted(proof, "Add an http() for it: with a made-up response, fewer operations work");
}
