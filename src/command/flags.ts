import type { CommandContext } from "@stricli/core";
import { parsePath } from "./setting-values.ts";
import { mergeSettings, SETTINGS, type SettingName, type Settings } from "./settings.ts";

export interface ServerContext extends CommandContext {
  readonly process: Omit<NodeJS.Process, "exitCode"> & { exitCode?: number | string | null };
}

export type Flags = Settings & { readonly config?: string };

export function flagsOf(names: readonly SettingName[]): Record<string, object> {
  return Object.fromEntries(
    names.map((name) => {
      const { placeholder, brief, parse } = SETTINGS[name];
      return [name, { kind: "parsed", parse, brief, placeholder, optional: true }];
    }),
  );
}

export const config = {
  kind: "parsed",
  parse: parsePath,
  brief: "A YAML file with these settings",
  placeholder: "FILE",
  optional: true,
} as const;

/** Merges flags, environment variables and the configuration file. @throws UsageError */
export function settingsOf(flags: Flags, { env }: ServerContext["process"]): Settings {
  // `dev` passes this variable to its child processes. It is not a setting.
  const { PHYXIUS_ENDS_WITH_PARENT: _, ...variables } = env;
  return mergeSettings(flags, variables);
}
