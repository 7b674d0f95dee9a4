/**
 * Other releases of the system under test, which some machines run beside the present one, as during an
 * upgrade. A plan identifies each by its content, because the run is only valid with that build.
 */
import { z } from "zod";

export const releaseSchema = z.strictObject({
  /**
   * The folder of a built package, or the file of a system. A relative path starts from the folder in which
   * the command was started.
   */
  path: z.string().min(1),
  version: z.string().min(1).max(100).optional(),
  /** A hash of the release's code. */
  content: z.string().regex(/^[0-9a-f]{16}$/, "16 hexadecimal digits"),
});

export type Release = z.infer<typeof releaseSchema>;

export type Releases = Readonly<Record<string, Release>>;

/** The paths of releases, by the names that a scenario or a plan uses. */
export type ReleasePaths = Readonly<Record<string, string>>;

export function pathsOf(releases: Releases): ReleasePaths {
  return Object.fromEntries(Object.entries(releases).map(([name, { path }]) => [name, path]));
}

/** Thrown if a release cannot be used. The message is one line and says what to do. */
export class ReleaseError extends RangeError {
  override readonly name = "ReleaseError";
}

/** Describes a release, for example as "version 0.1.0 (content 0123456789abcdef)". */
export function releaseText({ version, content }: Omit<Release, "path">): string {
  return version === undefined ? `content ${content}` : `version ${version} (content ${content})`;
}
