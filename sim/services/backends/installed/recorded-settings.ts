/**
 * Applies recorded settings to an installed server. An unknown option would stop a server from starting, so
 * each setting is first tried on the running server. The accepted ones are kept in its data folder, and
 * passed to every later start.
 */
// oxlint-disable-next-line no-restricted-imports -- The file belongs to the server, and is no output.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { BackendError } from "../backend-error.ts";
import { matchSettings, type SettingsTarget } from "../settings/match-settings.ts";
import type { Settings } from "../settings/profile.ts";
import { versionDifference } from "../settings/versions.ts";

const FILE = "cache-sim-settings.json";

export async function applyRecordedSettings(
  targets: readonly SettingsTarget[],
  data: string,
): Promise<string[]> {
  const all: string[] = [];
  for (const target of targets) {
    const { accepted, notes } = await matchSettings(target);
    if (target === targets[0]) writeFileSync(join(data, FILE), JSON.stringify(accepted));
    all.push(...notes);
  }
  return all;
}

export function acceptedSettings(data: string): Settings {
  const path = join(data, FILE);
  return existsSync(path) ? (JSON.parse(readFileSync(path, "utf8")) as Settings) : {};
}

/**
 * If a database copy failed to load, adds the recorded and the simulated server versions to the error when
 * they differ.
 */
export async function withVersions([target]: readonly SettingsTarget[], error: unknown): Promise<unknown> {
  if (!(error instanceof BackendError) || target === undefined) return error;
  // The server may have died, and the original error says more about that.
  const simulated = await target.read().catch(() => undefined);
  const difference = simulated && versionDifference(target.recorded, simulated);
  return difference === undefined
    ? error
    : new BackendError(`${error.message.replace(/\.$/, "")}. ${target.name} was ${difference}`, {
        cause: error,
      });
}
