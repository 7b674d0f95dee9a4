/** Stored results that survive an edit which is known to affect no run. */
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { cachedResult, keepResultsAcross } from "../../../sim/services/nodejs/files/cached-result.ts";
import { lookAgain, readInputText } from "../../../sim/services/nodejs/files/inputs.ts";
import { folderOf } from "../../support/folder-of.ts";

test.each([
  ["only that edit", [], [], "old old"],
  ["an earlier edit of the file", ["a"], [], "new old"],
  ["an edit of another file meanwhile", [], ["b"], "new new"],
])(
  "a cached result survives an edit declared harmless only if no other input changed: %s",
  async (_, before, meanwhile, text) => {
    const [folder, key] = [folderOf({ a: "old", b: "old" }), [randomUUID()]];
    const read = (): Promise<string> => {
      lookAgain();
      const compute = async () => ["a", "b"].map((name) => readInputText(join(folder, name))).join(" ");
      return cachedResult(key, compute, { readsFiles: false });
    };
    await read();
    for (const name of before) writeFileSync(join(folder, name), "edited");
    keepResultsAcross(join(folder, "a"), () => {
      for (const name of ["a", ...meanwhile]) writeFileSync(join(folder, name), "new");
    });
    expect(await read()).toBe(text);
  },
);
