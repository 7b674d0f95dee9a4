import { writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { visible } from "../../campaign/report/text/visible.ts";
import type { CliContext } from "../context.ts";
import { UsageError } from "../usage-error.ts";
import { writeProblem } from "../write-problem.ts";

const NAME = /^[a-z][a-z0-9-]{0,63}$/;

/** Writes a file to start from, and never replaces an existing one. Returns its name. */
export async function writeSkeleton(
  context: CliContext,
  name: string,
  example: string,
  skeleton: (name: string) => string,
  extension = "ts",
): Promise<string> {
  if (!NAME.test(name)) {
    throw new UsageError([
      visible(
        `NAME "${name}": expected small letters, digits and '-', beginning with a letter, such as ${example}`,
      ),
    ]);
  }
  const file = `${name}.${extension}`;
  await writeNew(context, file, skeleton(name), "choose another name, or move the file");
  return file;
}

/** Writes a file in the current folder, if there is none of that name. */
export async function writeNew(
  { process }: CliContext,
  file: string,
  text: string,
  advice = "move it, or change it by hand",
): Promise<void> {
  try {
    await writeFile(resolve(process.cwd(), file), text, { flag: "wx" });
  } catch (error) {
    const isThere = (error as NodeJS.ErrnoException).code === "EEXIST";
    throw new UsageError([isThere ? `${file} exists: ${advice}` : writeProblem(file, error)]);
  }
}
