/** The sources of a draft's programs, which decide what stays of a recording. */
import { inputsSoFar } from "../../nodejs/files/inputs.ts";
import { readSources, type Sources } from "../../workloads/recorded/script/project-sources.ts";
import type { Draft } from "../draft.ts";
import { siblingsOf } from "./workspace.ts";

/** @param hasRun whether the programs have been booted, so that their packages are known */
export function sourcesOfDraft({ apps }: Draft, recording?: string, hasRun = false): Sources {
  const folders = [...new Set(apps.flatMap(({ folder }) => [folder, ...siblingsOf(folder)]))];
  const loaded = [...inputsSoFar().keys()].flatMap((input) => /^file (.*)/s.exec(input)?.[1] ?? []);
  return readSources({ folders, recording, loaded: hasRun ? loaded : undefined });
}
