import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { packageFile } from "../../../engine/files/package-files.ts";

/** The pages with a script. Each script is a module of `sim/campaign/report/page`. */
export type ScriptedPage = "run" | "study" | "campaign";

/**
 * The bundled script of a page, from the build.
 *
 * @throws Error if the script is not built, or would end the element that contains it
 */
export function pageScript(page: ScriptedPage): string {
  const script = read(packageFile(`dist/bundle/page/${page}.js`));
  if (/<\/script|<!--/i.test(script))
    throw new Error(`the script of the ${page} page would end its own element`);
  return script;
}

/** The form in which a content policy names a script or style within the page. */
export function sourceHash(text: string): string {
  return `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
}

function read(file: URL): string {
  try {
    return readFileSync(file, "utf8");
  } catch (cause) {
    throw new Error("the page is not built: run `npm run build` first", { cause });
  }
}
