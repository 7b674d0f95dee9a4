/** Loads a user's policy for the experiments of `explain`. Only worker threads import this file. */
import { maskedSource } from "../files/source-secrets.ts";
import { ProbedRecording } from "../instrument/probed-recording.ts";
import { instrumentWithProbes } from "../instrument/probes.ts";
import type { Instrument } from "./record-policy.ts";

export const withProbes: Instrument = ({ tree, runtime }) => {
  const instrumented = instrumentWithProbes(tree, runtime, maskedSource(tree.file, tree.text));
  return { ...instrumented, recording: new ProbedRecording(instrumented.outline) };
};
