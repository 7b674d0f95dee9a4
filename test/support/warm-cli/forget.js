// For each thread of the process that stays.
import { forgetProjects } from "../../../dist/bundle/project-state.js";

/** The number of the project whose command is running. */
export let project = 0;

export async function enterProject(next) {
  if (next !== project) await forgetProjects();
  project = next;
}
