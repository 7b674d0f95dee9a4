/** The command and the variables of the image that a Dockerfile builds. */
import { readUserText } from "../../../engine/files/env-file.ts";
import { isFile, type Variables } from "../draft.ts";
import { splitCommands } from "./commands.ts";

export interface Image {
  /** The image that it starts from. */
  base: string;
  entrypoint: readonly string[];
  command: readonly string[];
  env: Variables;
}

/** Empty if there is no such file. @param target a stage; by default the last */
export function readDockerfile(file: string, target = ""): Image {
  const stages = new Map<string, Image>();
  const from = (base: string): Image =>
    structuredClone(stages.get(base.toLowerCase())) ?? { base, entrypoint: [], command: [], env: {} };
  let image = from("");
  const text = isFile(file) ? readUserText(file, file) : "";
  for (const line of text
    .replaceAll(/^\s*#.*\n/gm, "")
    .replaceAll(/\\[ \t]*\n/g, " ")
    .split("\n")) {
    const [, written = "", rest = ""] = /^\s*(\w+)\s+(.*)$/.exec(line) ?? [];
    const instruction = written.toUpperCase();
    const words = splitCommands(rest).flat();
    if (instruction === "FROM") {
      const [base = "", , stage] = words.filter((word) => !word.startsWith("--"));
      image = from(base);
      if (stage !== undefined) stages.set(stage.toLowerCase(), image);
    } else if (instruction === "CMD") image.command = wordsOf(rest);
    else if (instruction === "ENTRYPOINT") image.entrypoint = wordsOf(rest);
    else if (instruction === "ENV") {
      for (const pair of words[0]?.includes("=") === true
        ? words
        : [`${words[0]}=${words.slice(1).join(" ")}`]) {
        // Build arguments and paths in the image mean nothing here.
        const [, name, value = ""] = /^(\w+)=(?!\/)([^$]*)$/.exec(pair) ?? [];
        if (name !== undefined) image.env[name] = value;
      }
    }
  }
  return stages.get(target.toLowerCase()) ?? image;
}

function wordsOf(text: string): string[] {
  try {
    return (JSON.parse(text) as unknown[]).map(String);
  } catch {
    return ["sh", "-c", text];
  }
}
