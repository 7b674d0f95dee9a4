/** Commands are registered apart from the rest of the plug-in, so that `--help` loads no simulator. */
import { serviceCommands } from "../../services/plugin/commands.ts";
import { run } from "../routes/run.ts";
import type { Additions, CommandPlugin } from "./interface.ts";

export const commandPlugin: CommandPlugin = {
  ...serviceCommands,
};

export function withAdditions<Value>(
  own: Readonly<Record<string, Value>>,
  additions: Additions<Value> = {},
): Record<string, Value> {
  const addedAfter = (name: string): [string, Value][] =>
    Object.entries(additions).flatMap(([added, { after, value }]) =>
      after === name ? [[added, value]] : [],
    );
  return Object.fromEntries(Object.entries(own).flatMap((entry) => [entry, ...addedAfter(entry[0])]));
}

export const runRoute = {
  ...run,
  intro: run.intro.replace(/^(?=RESULTS$)/m, commandPlugin.runHelp ?? ""),
  flags: withAdditions(run.flags, commandPlugin.runFlags) as typeof run.flags,
};
