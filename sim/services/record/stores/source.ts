/** What each kind of store does for a copy. */
import type { CopyHead } from "../../backends/copies.ts";
import type { ServerProfile } from "../../backends/settings/profile.ts";

export interface TableSize {
  readonly name: string;
  readonly bytes: number;
}

/** Whether the user wants no rows of the table that has these names. */
export type IsLeftOut = (...names: readonly string[]) => boolean;

export function leftOutBy(without: readonly string[]): IsLeftOut {
  const patterns = without.map(
    (text) => new RegExp(`^${text.replaceAll(/[$()+.?[\\\]^{|}]/g, "\\$&").replaceAll("*", ".*")}$`, "s"),
  );
  return (...names) => patterns.some((pattern) => names.some((name) => pattern.test(name)));
}

export interface Target {
  /** Comes first, and once. */
  begin(head: Omit<CopyHead, "kind">): void;
  /** @throws once the copy is too large */
  readonly write: (part: string | Uint8Array) => void;
  readonly isLeftOut: IsLeftOut;
  /** The files that the service has loaded. */
  readonly code: readonly string[];
}

/** A store that has accepted the login. */
export interface Source {
  tables(): Promise<TableSize[]>;
  copy(target: Target): Promise<void>;
}

/** MySQL and MongoDB report the privileges of the login that makes the copy, which may not be the service's. */
export const forLogin = (profile: ServerProfile, isOfService: boolean): ServerProfile =>
  isOfService ? profile : { ...profile, traits: { ...profile.traits, privileges: "unknown" } };
