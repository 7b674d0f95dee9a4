import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { packageFile } from "../../../engine/files/package-files.ts";
import { pageStyle } from "./style.ts";

export interface HtmlDocument {
  /** The title of the window. */
  readonly title: string;
  /** The kind of page, above its heading. */
  readonly brand: string;
  readonly heading: string;
  /** Markup beside the heading. */
  readonly aside?: string;
  readonly main: string;
  /** Style for this page only. */
  readonly style?: string;
  readonly script: ScriptedPage;
  /** JSON for the script. */
  readonly data?: unknown;
}

/** A page whose content is plain HTML. Its script only makes it easier to use. */
export function htmlDocument(page: HtmlDocument): string {
  // This prevents text from ending the script element.
  const data = page.data === undefined ? "" : JSON.stringify(page.data).replaceAll("<", "\\u003c");
  const body = `<a class="skip" href="#main">Skip to the results</a>
<header><div class="name"><p class="brand">${escapeHtml(page.brand)}</p><h1>${escapeHtml(page.heading)}</h1></div>
${page.aside ?? ""}<button id="theme" type="button" aria-label="Change between light and dark">◐</button></header>
<main id="main">
${page.main}
</main>
${data === "" ? "" : `<script type="text/plain" id="data">${data}</script>\n`}`;
  return wholePage(page, body);
}

/** A single file that works offline. Its content policy allows nothing except its script and style, by their hashes. */
export function wholePage(page: Pick<HtmlDocument, "title" | "style" | "script">, body: string): string {
  const script = pageScript(page.script);
  const style = pageStyle + (page.style ?? "");
  const contentPolicy = `default-src 'none'; script-src ${sourceHash(script)}; style-src ${sourceHash(style)}; base-uri 'none'; form-action 'none'`;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${contentPolicy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="referrer" content="no-referrer">
<title>${escapeHtml(page.title)} · cache-sim</title>
<style>${style}</style>
</head>
<body>
${body}<script>${script}</script>
</body>
</html>
`;
}

/** Escapes text for HTML elements and quoted attributes. */
export function escapeHtml(text: string): string {
  const entities: Readonly<Record<string, string>> = {
    "&": "&amp;",
    "<": "&lt;",
    ">": "&gt;",
    '"': "&quot;",
    "'": "&#39;",
  };
  return text.replaceAll(/[&<>"']/g, (sign) => entities[sign] ?? sign);
}

/** The pages with a script. Each script is a module of `sim/campaign/report/page`. */
type ScriptedPage = "run" | "study" | "campaign";

/**
 * The bundled script of a page, from the build.
 *
 * @throws Error if the script is not built, or would end the element that contains it
 */
function pageScript(page: ScriptedPage): string {
  const script = read(packageFile(`dist/bundle/page/${page}.js`));
  if (/<\/script|<!--/i.test(script))
    throw new Error(`the script of the ${page} page would end its own element`);
  return script;
}

/** The form in which a content policy names a script or style within the page. */
function sourceHash(text: string): string {
  return `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
}

function read(file: URL): string {
  try {
    return readFileSync(file, "utf8");
  } catch (cause) {
    throw new Error("the page is not built: run `npm run build` first", { cause });
  }
}
