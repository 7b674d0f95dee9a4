/**
 * Compares the time zone, locale, Node.js version and flags of a recorded process with those that its program
 * gets in the simulator.
 */
import { basename } from "../nodejs/host/paths.ts";
import { parseNodeOptions } from "../nodejs/program/node-options.ts";
import { offsetMs, UTC, zoneOf } from "../nodejs/time/zone.ts";
import type { Launch, Runtime } from "./events.ts";

/**
 * These flags need no warning: an env file's variables are recorded like any others, and `--watch` does not
 * affect a run.
 */
const HANDLED_BY_RECORDING = /^--(?:env-file|watch)/;

/** Returns a time zone that gives the simulator the recorded UTC offset, or undefined if there is none. */
function matchingZone({ timeZone, offsetMinutes, atMs }: Runtime): string | undefined {
  // Fall back to a fixed-offset zone, since a POSIX rule such as `JST-9` has no name. `Etc` zones have
  // inverted signs.
  const fixed = `Etc/GMT${offsetMinutes > 0 ? "-" : "+"}${Math.abs(offsetMinutes) / 60}`;
  return [timeZone, fixed].map(zoneOf).find((zone) => offsetMs(zone, atMs) === offsetMinutes * 60_000);
}

export function zoneVariableOf({ runtime }: Launch): { TZ?: string } {
  const zone = runtime && matchingZone(runtime);
  return zone === undefined || zone === UTC ? {} : { TZ: zone };
}

/**
 * Describes how the simulator differs from the recorded process. Flag values are omitted, since they may be
 * paths or credentials.
 */
export function processDifferences({ argv, nodeOptions, execArgv, runtime }: Launch): string[] {
  const unknown = new Set<string>();
  parseNodeOptions(nodeOptions, execArgv, (word) => void unknown.add(word.replace(/=.*/s, "")));
  const flags = [...unknown].filter((name) => name.startsWith("-") && !HANDLED_BY_RECORDING.test(name));
  return [
    ...(flags.length === 0 ? [] : [`ran with ${flags.join(", ")}, which the simulator does not apply`]),
    ...(runtime === undefined ? [] : runtimeDifferences(runtime)),
  ].map((text) => `${basename(argv[0] ?? "")} ${text}`);
}

function runtimeDifferences(runtime: Runtime): string[] {
  const { version, locale, offsetMinutes } = runtime;
  const major = Number.parseInt(version, 10);
  return [
    major !== Number.parseInt(process.versions.node, 10) &&
      `ran on Node.js ${version}, but the simulator runs on ${process.versions.node}. To install the recorded version: nvm install ${major}`,
    !/^(?:en-US|und)\b/.test(locale) && `had the default locale ${locale}, but gets en-US in the simulator`,
    matchingZone(runtime) === undefined &&
      `had an unnamed time zone with an offset of ${offsetMinutes} minutes, but gets UTC in the simulator: set TZ in its env`,
  ].filter((text) => text !== false);
}
