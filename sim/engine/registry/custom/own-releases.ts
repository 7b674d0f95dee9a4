import { ReleaseError } from "../../contract/release.ts";
import { systemFileOf } from "../../contract/subject-file.ts";
import { didYouMean, oneOf } from "../../text/suggest.ts";
import type { LoadedRelease } from "../../contract/system.ts";
import { isSystemModule, ownSystemOf } from "./own-system-shape.ts";
import { type OwnSystem, SystemFileError } from "./own-system.ts";

/** What a machine runs: the file of a system and the name of a variant, which is empty if there are none. */
export interface OwnBuild {
  readonly file: string;
  readonly own: OwnSystem;
  readonly variant: string;
}

/**
 * Returns another release of a user's system, which is another file or another variant. Throws
 * `ReleaseError`.
 */
export function ownBuildOf({ path, module }: LoadedRelease): OwnBuild {
  const file = systemFileOf(path);
  if (!isSystemModule(module)) {
    throw new ReleaseError(`${path}: expected the file of a system, and it exports none`);
  }
  const own = systemIn(file, module);
  const variant = path.slice(file.length + 1);
  const names = Object.keys(own.variants ?? {});
  if (variant === "" ? names.length === 0 : names.includes(variant)) return { file, own, variant };
  if (names.length === 0) throw new ReleaseError(`${path}: it has no variants: give ${file}`);
  throw new ReleaseError(
    `${path}: expected ${oneOf("variants", names)} behind a #, as ${file}#${names[0]}${didYouMean(variant, names)}`,
  );
}

function systemIn(file: string, module: { readonly system: unknown }): OwnSystem {
  try {
    return ownSystemOf(file, module);
  } catch (error) {
    throw error instanceof SystemFileError ? new ReleaseError(error.message) : error;
  }
}
