/** A program that is given its public URL may refuse or redirect requests for any other. Those of the simulator name its machine. */
import { type App, isFixed, isSecret, variablesOf } from "./draft.ts";
import type { Api } from "./observe/explore-api.ts";
import type { Seen } from "./observe/watch-program.ts";
import { packagesOf } from "./project/products.ts";

/** Without a prefix, or with one that names no other service. */
export const isPublicUrl = (name: string): boolean =>
  /^(?:URL|ORIGIN|(?:APP|BASE|SERVER|HOST|WEB|NEXTAUTH|BETTER_AUTH)_?URL)$|(?:^|_)(?:APP|PUBLIC|SITE|ROOT|EXTERNAL|WEBAPP)_?(?:BASE_?)?URL$/.test(
    name,
  ) && !/S3|STORAGE|CDN|ASSET|MINIO|BUCKET|OIDC|OAUTH/.test(name);

const ABOUT_ORIGIN = /\borigin\b|cross-site|\bCORS\b|(?:invalid|untrusted|unknown) ?host/i;

const namesOrigin = ({ refusals }: Api): boolean =>
  refusals.some(({ text }) => ABOUT_ORIGIN.test(text.slice(0, 300)));

function isRefusedForOrigin(api: Api): boolean {
  const { refusals, recorded, login, count } = api;
  // A recording has worked at the URL that the program was given then, and not every refusal gives its reason.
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
    // These read a copy of the variables. With nconf, a variable overrides the setting of its name.
    ...(has("nconf") ? ["url"] : []),
    ...(has("@sveltejs/adapter-node") ? ["ORIGIN"] : []),
  ];
  for (const name of names.filter((each) => !isFixed(app, each))) {
    const value = isSecret(app, name) ? "" : (variables[name] ?? "");
    // Without a value, it may as well be meant as the prefix of all paths.
    if (value === "" && name.includes("BASE") && !namesOrigin(api)) continue;
    const [whole, path = ""] = /^https?:\/\/[^/]*(.*)$|^$/.exec(value) ?? [];
    if (whole !== undefined) app.env[name] = new URL(`http://${app.name}:${api.port}`).origin + path;
  }
}
