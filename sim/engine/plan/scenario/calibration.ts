/** The file that `calibrate --cpu` writes: what the code of some policies costs on one computer, and how well that predicts. */
import { z } from "zod";
import { isSubjectFile } from "../../contract/subject-file.ts";
import { subjectBaseName, subjectIdentity } from "../../contract/subject-text.ts";
import { type HandlerCosts, handlerCostsSchema, systemCostsSchema } from "../../world/machines/cpu-costs.ts";

export const CALIBRATION_FORMAT = "cache-sim/calibration";

const error = z.strictObject({ mean: z.number().min(0), p90: z.number().min(0) });

export const calibrationSchema = z.strictObject({
  format: z.literal(CALIBRATION_FORMAT),
  version: z.literal(1),
  /** In words. */
  computer: z.string().max(500),
  /** Of predicted throughput, in conditions that were not used for the costs. */
  error: z.strictObject({
    /** Of the ratio between two policies, and how many were compared. */
    ratios: error,
    pairs: z.int().min(1),
    /** Of the throughput itself. */
    values: error,
  }),
  system: systemCostsSchema,
  policies: z.record(z.string().max(1024), handlerCostsSchema),
});

export type Calibration = z.infer<typeof calibrationSchema>;

/** A policy that is a file has the name of that file, since its path depends on where a command starts. */
export function calibratedName(policy: string): string {
  return isSubjectFile(subjectBaseName(policy)) ? policy.replace(/^.*[/\\]/, "") : policy;
}

/** The costs of the policy with its parameters, or else without them. */
export function handlersOf(
  { policies }: Pick<Calibration, "policies">,
  policy: string,
): HandlerCosts | undefined {
  const identityOf = (name: string): string => subjectIdentity(calibratedName(name)).replaceAll(" ", "");
  const named = (name: string): HandlerCosts | undefined =>
    Object.entries(policies).find(([known]) => identityOf(known) === identityOf(name))?.[1];
  return named(policy) ?? named(subjectBaseName(policy));
}
