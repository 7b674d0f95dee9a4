import { resolve } from "node:path";
import { build } from "rolldown";
import { SWITCH } from "../dist/test/mutants/instrument.js";
import { form, withoutInstalled } from "./bundle.js";
import { inPlace } from "./in-place.js";

/** The first line of a file whose code asks the switch. */
export const SWITCH_IMPORT = `import { isOn as ${SWITCH} } from ${JSON.stringify(resolve("dist/test/mutants/switch.js"))};\n`;

/**
 * Builds the process that hunts, with the cache that it runs.
 * @param changed a map from the paths of sources to their new texts
 */
export function buildHunter(folder, changed) {
  return build({
    input: { hunt: "dist/test/mutants/hunt.js" },
    platform: "node",
    plugins: [inPlace(changed), ...withoutInstalled()],
    output: { ...form, dir: folder },
  });
}
