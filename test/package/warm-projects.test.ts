import { expect, test } from "vitest";
import { Projects } from "../support/warm-cli/projects.ts";

type Command = readonly [folders: string[], testFile: string];

test.each<[string, boolean, Command, number | "new process"]>([
  ["the same project", false, [["/b"], "one"], 2],
  ["the same project, with secrets", true, [["/b"], "one"], "new process"],
  ["a folder in it, with secrets", true, [["/b/c"], "one"], "new process"],
  ["no folder, with secrets", true, [[], "one"], "new process"],
  ["another project, with secrets", true, [["/bb"], "one"], 3],
  ["a project that it has forgotten", false, [["/a"], "one"], "new process"],
  ["the same project in another test file", false, [["/b"], "two"], "new process"],
  ["no folder in another test file", true, [[], "two"], 3],
])("a process that stays gets %s", (_, hasSecrets, next, expected) => {
  const projects = new Projects();
  projects.enter(["/a"], "one");
  projects.enter(["/b"], "one");
  projects.hasSecrets = hasSecrets;
  expect(projects.admits(...next) ? projects.enter(...next) : "new process").toBe(expected);
});
