/**
 * Reads the source code of a draft's programs. A recorded value is kept in the request file only if the
 * sources contain it.
 */
import { inputsSoFar } from "../../nodejs/files/inputs.ts";
import { readSources, type Sources } from "../../workloads/recorded/script/project-sources.ts";
import type { Draft } from "../draft.ts";
import { siblingsOf } from "./workspace.ts";

/** Reads the programs' sources. Set `hasRun` after a boot, when the packages that they load are known too. */
export function sourcesOfDraft({ apps }: Draft, recording?: string, hasRun = false): Sources {
  const folders = [...new Set(apps.flatMap(({ folder }) => [folder, ...siblingsOf(folder)]))];
  const loaded = [...inputsSoFar().keys()].flatMap((input) => /^file (.*)/s.exec(input)?.[1] ?? []);
  return readSources({ folders, recording, loaded: hasRun ? loaded : undefined });
}
