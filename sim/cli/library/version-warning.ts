import { otherVersionWarning } from "./installed-package.ts";
import { warnOnce } from "../../campaign/testing/warn-once.ts";

/** Read at import, because a running simulation replaces the file system and the working directory. */
const WARNING = otherVersionWarning();

/** Says once which code is tested, if the project's `phyxius-cache` is not the simulator's. */
export function warnOfOtherVersion(): void {
  if (WARNING !== null) warnOnce(WARNING);
}
