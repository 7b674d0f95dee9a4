/** A container has a home folder, and a machine only what its file gives. Without one, some programs skip their settings in silence. */
import { type App, type Draft, variablesOf } from "./draft.ts";
import type { Boot } from "./observe/boot.ts";
import { HOME } from "./placeholders.ts";

export interface Home {
  note(booted: Boot<unknown>): void;
  /** So that the machine file has it only for programs that have asked. */
  withoutUnread(apps: Draft["apps"]): Draft["apps"];
}

/** Gives each of these a home from its first boot on, which saves a second one. */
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
