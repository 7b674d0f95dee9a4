/** Gives programs a home folder, as a container would. Without one, some programs silently skip their configuration. */
import { type App, type Draft, variablesOf } from "./draft.ts";
import type { Boot } from "./observe/boot.ts";
import { HOME } from "./placeholders.ts";

export interface Home {
  note(booted: Boot<unknown>): void;
  /** Removes the home folder from programs that never looked it up, to keep the machine file short. */
  withoutUnread(apps: Draft["apps"]): Draft["apps"];
}

/** Sets `HOME` for each app before the first boot, which avoids a second boot for programs that need it. */
export function createHome(given: readonly App[]): Home {
  const homeless = given.filter((app) => variablesOf(app)["HOME"] === undefined);
  for (const app of homeless) {
    app.env["HOME"] = HOME;
    app.folders = [...new Set([...(app.folders ?? []), HOME])];
  }
  const unread = new Set(homeless.map(({ name }) => name));
  function withoutHome(app: App): App {
    const { HOME: _, ...env } = app.env;
    return { ...app, env, folders: (app.folders ?? []).filter((each) => each !== HOME) };
  }
  return {
    note({ seen }) {
      for (const [{ name }, { readsHome }] of seen) if (readsHome === true) unread.delete(name);
    },
    withoutUnread: (apps) =>
      apps.map((app) => (unread.has(app.name) ? withoutHome(app) : app)) as Draft["apps"],
  };
}
