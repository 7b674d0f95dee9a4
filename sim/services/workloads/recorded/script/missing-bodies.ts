/**
 * Reconstructs a file upload form's fields from its HTML page, because Chromium does not give Playwright the
 * body.
 */
import { Parser } from "htmlparser2";
import type { FormField } from "../formats/recorded-request.ts";

const SAMPLES: Readonly<Record<string, string>> = {
  email: "somebody@example.com",
  url: "https://example.com/",
  number: "1",
  date: "2100-01-01",
};

/**
 * Returns the fields of the form that posts to `path`, or undefined if there is none. `pagePath` is the
 * page's own path.
 */
export function fieldsOfForm(page: string, pagePath: string, path: string): FormField[] | undefined {
  const base = `http://service${pagePath}`;
  let found: FormField[] | undefined;
  let isInside = false;
  new Parser({
    onopentag(tag, { action = "", enctype = "", name, type = "", value, accept = "image" }) {
      const isUploadForm = tag === "form" && enctype.startsWith("multipart") && URL.canParse(action, base);
      if (isUploadForm && found === undefined) isInside = new URL(action, base).pathname === path;
      const isField = /^(?:input|textarea)$/.test(tag) && !/^(?:checkbox|submit)$/.test(type);
      if (!isInside || !isField || name === undefined) return;
      const file = /image|png|jpe?g/.test(accept)
        ? "file.png"
        : `file.${/(?:pdf|csv|json)\b/.exec(accept)?.[0] ?? "txt"}`;
      (found ??= []).push([
        name,
        type === "file" ? { $file: file } : (value ?? SAMPLES[type] ?? `Some ${name}`),
      ]);
    },
    onclosetag: (tag) => void (isInside &&= tag !== "form"),
  }).end(page);
  return found;
}
