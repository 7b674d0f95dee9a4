/** The arguments and help of `init study`. */
import { buildCommand } from "@stricli/core";
import type { CliContext } from "../context.ts";
import type { HelpText } from "../help-text.ts";

export const initStudyHelp: HelpText = {
  intro: `Writes NAME.yaml: a study that compares policies under load, across regions and
after a crash, for you to edit.`,
  outro: `EXAMPLES
  cache-sim init study my-study
  cache-sim explore my-study.yaml --seeds 2 --out reports`,
};

export const initStudy = buildCommand<object, [string], CliContext>({
  docs: { brief: "Write a study to start from", fullDescription: initStudyHelp.intro, customUsage: ["NAME"] },
  parameters: {
    positional: {
      kind: "tuple",
      parameters: [{ parse: String, placeholder: "NAME", brief: "Lowercase letters, digits and '-'" }],
    },
  },
  loader: () => import("../commands/init-study-command.ts"),
});
