import { expect, test } from "vitest";
import { type Knowledge, Projects } from "../support/warm-cli/projects.ts";

type Command = readonly [folders: string[], testFile: string];

test.each<[string, Knowledge, Command, number | "new process"]>([
  ["the same project", "services", [["/b"], "one"], 2],
  ["the same project, after secrets", "secrets", [["/b"], "one"], "new process"],
  ["a folder in it, after secrets", "secrets", [["/b/c"], "one"], "new process"],
  ["no folder, after secrets", "secrets", [[], "one"], "new process"],
  ["another project, after secrets", "secrets", [["/bb"], "one"], 3],
  ["a project that it has forgotten", "services", [["/a"], "one"], "new process"],
  ["the same project in another test file", "services", [["/b"], "two"], "new process"],
  ["a folder without services in another test file", "nothing", [["/b"], "two"], 3],
  ["no folder in another test file", "secrets", [[], "two"], 3],
])(
  "the CLI test helper reuses its process only if no state of earlier commands can leak: %s",
  (_, knowledge, next, expected) => {
    const projects = new Projects();
    projects.enter(["/a"], "one");
    projects.leave(["/a"], "services");
    projects.enter(["/b"], "one");
    projects.leave(["/b"], knowledge);
    expect(projects.admits(...next) ? projects.enter(...next) : "new process").toBe(expected);
  },
);
