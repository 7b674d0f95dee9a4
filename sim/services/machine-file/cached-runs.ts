/** Keeps on disk what runs without faults have found out about a system. */
import type { EntryKey } from "../../engine/files/disk-cache.ts";
import { cachedResult, type ResultOptions } from "../nodejs/files/cached-result.ts";
import { noteFileSecrets } from "./given-secrets.ts";
import type { Deployment } from "./service-host.ts";
import { commandFolder } from "../nodejs/host/paths.ts";

/** @param key what the result depends on, besides the system and the files that have been read for it */
export async function cachedRuns<T>(
  { file, machines, variants, backends }: Deployment,
  key: EntryKey,
  compute: () => Promise<T>,
  options?: ResultOptions,
): Promise<T> {
  const system = [
    commandFolder(),
    file,
    machines,
    variants,
    [...backends].map(([name, { id }]) => [name, id]),
  ];
  const result = await cachedResult([...key, system], compute, options);
  noteFileSecrets();
  return result;
}
