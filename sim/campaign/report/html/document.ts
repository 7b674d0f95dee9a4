import { pageScript, type ScriptedPage, sourceHash } from "./page-script.ts";
import { escapeHtml } from "./skeleton.ts";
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

/**
 * A page in a single file that works offline. All content is plain HTML, and the script only makes it easier
 * to use. The content policy allows nothing except that script and the style, by their hashes.
 */
export function htmlDocument(page: HtmlDocument): string {
  const script = pageScript(page.script);
  const style = pageStyle + (page.style ?? "");
  const contentPolicy = `default-src 'none'; script-src ${sourceHash(script)}; style-src ${sourceHash(style)}; base-uri 'none'; form-action 'none'`;
  // This prevents text from ending the script element.
  const data = page.data === undefined ? "" : JSON.stringify(page.data).replaceAll("<", "\\u003c");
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
<a class="skip" href="#main">Skip to the results</a>
<header><div class="name"><p class="brand">${escapeHtml(page.brand)}</p><h1>${escapeHtml(page.heading)}</h1></div>
${page.aside ?? ""}<button id="theme" type="button" aria-label="Change between light and dark">◐</button></header>
<main id="main">
${page.main}
</main>
${data === "" ? "" : `<script type="text/plain" id="data">${data}</script>\n`}<script>${script}</script>
</body>
</html>
`;
}
