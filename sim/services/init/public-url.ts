/**
 * Points a program's public URL at its simulated machine, because it may reject or redirect requests for any
 * other host.
 */
import { type App, isFixed, isSecret, variablesOf } from "./draft.ts";
import type { Api } from "./observe/explore-api.ts";
import type { Seen } from "./observe/watch-program.ts";
import { packagesOf } from "./project/products.ts";

/** Whether a variable holds the program's own public URL, rather than the URL of another service. */
export const isPublicUrl = (name: string): boolean =>
  /^(?:URL|ORIGIN|(?:APP|BASE|SERVER|HOST|WEB|NEXTAUTH|BETTER_AUTH)_?URL)$|(?:^|_)(?:APP|PUBLIC|SITE|ROOT|EXTERNAL|WEBAPP)_?(?:BASE_?)?URL$/.test(
    name,
  ) && !/S3|STORAGE|CDN|ASSET|MINIO|BUCKET|OIDC|OAUTH/.test(name);

const ABOUT_ORIGIN = /\borigin\b|cross-site|\bCORS\b|(?:invalid|untrusted|unknown) ?host/i;

const namesOrigin = ({ refusals }: Api): boolean =>
  refusals.some(({ text }) => ABOUT_ORIGIN.test(text.slice(0, 300)));

function isRefusedForOrigin(api: Api): boolean {
  const { refusals, recorded, login, count } = api;
  // If recorded requests now mostly fail, suspect the changed URL even if no error says so, since they worked
  // at the old one.
  const isRecordingRefused =
    recorded !== undefined && (login?.problem !== undefined || 2 * refusals.length > count);
  return isRecordingRefused || namesOrigin(api);
}

export function fillPublicUrl(app: App, { unset, ofProduct }: Seen, api: Api): void {
  if (!isRefusedForOrigin(api)) return;
  const variables = variablesOf(app);
  const read = [...unset].flatMap(([name, isOwn]) => (isOwn || ofProduct.has(name) ? name : []));
  const has = (name: string): boolean => packagesOf(app).includes(name);
  const names = [
    ...[...Object.keys(variables), ...read].filter(isPublicUrl),
    // These packages read a copy of the environment, which we cannot observe. In nconf, `url` overrides that
    // setting.
    ...(has("nconf") ? ["url"] : []),
    ...(has("@sveltejs/adapter-node") ? ["ORIGIN"] : []),
  ];
  for (const name of names.filter((each) => !isFixed(app, each))) {
    const value = isSecret(app, name) ? "" : (variables[name] ?? "");
    // An unset variable such as BASE_URL may be a path prefix instead, so set it only if an error mentions
    // the origin.
    if (value === "" && name.includes("BASE") && !namesOrigin(api)) continue;
    const [whole, path = ""] = /^https?:\/\/[^/]*(.*)$|^$/.exec(value) ?? [];
    if (whole !== undefined) app.env[name] = new URL(`http://${app.name}:${api.port}`).origin + path;
  }
}
