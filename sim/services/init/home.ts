/**
 * Gives programs a home folder, as a container would. Without one, some programs silently skip their
 * configuration.
 */
import { type App, variablesOf } from "./draft.ts";
import { HOME } from "./placeholders.ts";

/**
 * Sets `HOME` before the first boot, which saves a boot if a program needs it. Returns the names of the apps
 * that got it.
 */
export function addHomes(apps: readonly App[]): Set<string> {
  const homeless = apps.filter((app) => variablesOf(app)["HOME"] === undefined);
  for (const app of homeless) {
    app.env["HOME"] = HOME;
    app.folders = [...new Set([...(app.folders ?? []), HOME])];
  }
  return new Set(homeless.map(({ name }) => name));
}

/** Removes the home folder from a program that never looked it up, to keep the machine file short. */
export function withoutHome(app: App): App {
  const { HOME: _, ...env } = app.env;
  return { ...app, env, folders: (app.folders ?? []).filter((each) => each !== HOME) };
}
