/** Stores the results of a system's fault-free runs on disk, for later commands to reuse. */
import type { EntryKey } from "../../engine/files/disk-cache.ts";
import { cachedResult, hasCachedResult, type ResultOptions } from "../nodejs/files/cached-result.ts";
import type { Deployment } from "./deployment.ts";
import { noteFileSecrets } from "./given-secrets.ts";
import { commandFolder } from "../nodejs/host/paths.ts";

export const systemKey = ({ file, machines, variants, backends, startMs }: Deployment): EntryKey => [
  commandFolder(),
  file,
  machines,
  variants,
  startMs,
  [...backends].map(([name, { id }]) => [name, id]),
];

const keyWith = (deployment: Deployment, key: EntryKey): EntryKey => [...key, systemKey(deployment)];

/**
 * @param key everything that the result depends on, apart from the system and the files read while computing
 * it
 */
export async function cachedRuns<T>(
  deployment: Deployment,
  key: EntryKey,
  compute: () => Promise<T>,
  options?: ResultOptions<T>,
): Promise<T> {
  const result = await cachedResult(keyWith(deployment, key), compute, options);
  noteFileSecrets();
  return result;
}

export const hasCachedRuns = (deployment: Deployment, key: EntryKey): boolean =>
  hasCachedResult(keyWith(deployment, key));
