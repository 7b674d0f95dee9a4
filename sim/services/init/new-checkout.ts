/** Works out what a fresh checkout, such as the one in CI, will lack because git ignores it. */
import { counted, shortList } from "../../engine/check/wording.ts";
import { ignoredAmong } from "../nodejs/files/git-ignore.ts";
import { type Writes, writesOf } from "../machine-file/tested/writes.ts";
import { readFiles } from "../nodejs/files/inputs.ts";
import { basename, dirname, isOfSimulator, join, relative, resolve } from "../nodejs/host/paths.ts";
import { noteOf } from "../workloads/generated-workload.ts";
import { secretsFileOf } from "./code-text.ts";
import { isFile } from "./draft.ts";
import { type Proof, prove } from "./prove.ts";

/**
 * Replays the recording again without its private values, to see what fails. Call this after `prove`.
 *
 * @param text the text of the machine file
 * @returns one line for each thing that CI will need
 */
export async function needsOfNewCheckout(file: string, text: string, proof: Proof): Promise<string[]> {
  const root = dirname(resolve(file));
  const secrets = secretsFileOf(basename(file));
  const values = proof.privateFiles.filter(isFile);
  const own = new Set([join(root, secrets), ...values]);
  const read = [...readFiles].filter(
    (path) => path.startsWith(`${root}/`) && !own.has(path) && !isOfSimulator(path) && isFile(path),
  );
  const ignored = [...ignoredAmong(read)].map((path) => relative(root, path)).toSorted();
  const bare = values.length === 0 ? proof : await prove(file, { isNewCheckout: true });
  return [
    ...lossLines(
      writesOf(proof.outcomes),
      writesOf(bare.outcomes),
      shortList(values.map((path) => relative(root, path))),
    ),
    ...(text.includes(secrets) ? [`${secrets.slice(2)}, which the machine file reads`] : []),
    ...noteOf("possibly these files, which were read here and which git ignores", ignored),
  ];
}

function lossLines(here: Writes, there: Writes, values: string): string[] {
  if (there.workedCount >= here.workedCount) return [];
  const failedIn = ({ causes }: Writes): string[] =>
    causes.flatMap(({ operations }) => operations.map(({ label }) => label));
  const lost = failedIn(there).filter((label) => !failedIn(here).includes(label));
  const which =
    lost.length === 0
      ? ""
      : ` Or put values that may be public into the request file, for ${shortList(lost)}`;
  return [
    `${values}: without it ${there.workedCount} of ${counted(here.count, "writing operation")} ${there.workedCount === 1 ? "works" : "work"}, and run fails.${which}`,
  ];
}
