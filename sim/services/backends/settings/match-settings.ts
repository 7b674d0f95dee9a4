/** Gives the simulator's server the settings of the recorded one, and reports the differences that remain. */
import { groupBy } from "../../../engine/kernel/collections.ts";
import {
  applicable,
  isApplied,
  isHidden,
  type ServerProfile,
  type SettingRules,
  type Settings,
} from "./profile.ts";
import { isSameRelease, versionDifference } from "./versions.ts";

/** A simulated server that has loaded a database copy, and should get that copy's recorded settings. */
export interface SettingsTarget {
  /** The path of the copy, for messages. */
  readonly name: string;
  readonly recorded: ServerProfile;
  readonly rules: SettingRules;
  /**
   * The settings that the machine file sets explicitly. Their recorded values are neither applied nor
   * reported.
   */
  readonly overridden: readonly string[];
  read(): Promise<ServerProfile>;
  /** Tries to apply a setting. If the server rejects it, the next `read` shows the old value. */
  set(name: string, value: string, simulated: ServerProfile): unknown;
}

const normalized = (name: string): string => name.toLowerCase().replaceAll("-", "_");

/** @returns the settings that the server has accepted, and notes for the user */
export async function matchSettings(
  target: SettingsTarget,
): Promise<{ accepted: Settings; notes: string[] }> {
  const overridden = new Set(target.overridden.map(normalized));
  const kept = Object.entries(target.recorded.settings).filter(([name]) => !overridden.has(normalized(name)));
  const recorded = { ...target.recorded, settings: Object.fromEntries(kept) };
  const before = await target.read();
  const wanted = Object.entries(applicable(recorded, target.rules.afterLoad)).filter(
    ([name, value]) => before.settings[name] !== value,
  );
  for (const [name, value] of wanted) await target.set(name, value, before);
  const after = wanted.length === 0 ? before : await target.read();
  return {
    accepted: Object.fromEntries(wanted.filter(([name, value]) => after.settings[name] === value)),
    notes: differences(target.rules, recorded, after).map((text) => `${target.name}: ${text}`),
  };
}

function differences(rules: SettingRules, recorded: ServerProfile, simulated: ServerProfile): string[] {
  // Compare default values only within the same release. Releases differ in many defaults, and the version
  // note covers that.
  const comparesDefaults = recorded.changed === undefined || isSameRelease(recorded, simulated);
  const isCompared = (name: string): boolean =>
    recorded.changed?.includes(name) === true ||
    (name in simulated.settings &&
      (comparesDefaults || isApplied(rules, name) || simulated.changed?.includes(name) === true));
  const found = { ...simulated.settings, ...simulated.traits };
  const differing = [
    ...Object.entries(recorded.settings).filter(([name]) => isCompared(name)),
    ...Object.entries(recorded.traits),
  ].filter(([name, value]) => found[name] !== value);
  const groups = groupBy(differing, ([name, value]) =>
    isHidden(value)
      ? "not copied, since the value may be a credential, a path or a command. If the service needs it, set it in config"
      : `${shown(value)} on the recorded server, ${shown(found[name])} in the simulator`,
  );
  return [
    versionDifference(recorded, simulated) ?? [],
    recorded.isRestricted === true
      ? "the recorded login may not read the server's settings, so the simulator uses defaults. Set any others in config"
      : [],
    [...groups].map(([text, group]) => `${group.map(([name]) => name).join(", ")}: ${text}`),
  ].flat();
}

const shown = (value = "not set"): string => (isHidden(value) ? "another value" : value || "empty");
