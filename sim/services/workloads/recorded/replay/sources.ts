/** Which earlier requests a template takes its values from. */
import type { Parts } from "../response-parts.ts";
import type { Link } from "../script/script.ts";
import { locate } from "./inputs.ts";
import { isToken, linksOf, type Template } from "./template.ts";
import type { Service } from "./user.ts";

/** An accepted request that others can link to. */
export interface Resource {
  readonly template: Template;
  readonly parts: Parts;
  /** By the names of their steps. */
  readonly sources: ReadonlyMap<string, this>;
  /** Of a list, the item that it stands for: see `locate`. */
  readonly shift: number;
}

/** In the order of the recording, and without those of the sign-in. */
export function sourcesOf(template: Template, { templates }: Service): Template[] {
  const names = new Set(linksOf(template).map(({ content }) => content.step));
  return [...templates.values()].filter(({ step }) => names.has(step.name) && !step.isSignIn);
}

/** Ordinary runs send a write that works only once with the sign-in. Trials can undo it, so for them it stays a request of its own. */
export function inRecordedOrder(service: Service): Service {
  const restored = ({ isSetup, ...template }: Template): Template =>
    isSetup === undefined ? template : { ...template, step: { ...template.step, isSignIn: false } };
  return {
    ...service,
    templates: new Map([...service.templates].map(([name, each]) => [name, restored(each)])),
  };
}

/** Whether all that it links to is known. @param known by the names of steps */
export const isReady = (template: Template, known: ReadonlyMap<string, unknown>, service: Service): boolean =>
  sourcesOf(template, service).every(({ step }) => known.has(step.name));

export const needsOf = ({ needs = [] }: Template, { templates }: Service): Template[] =>
  needs.flatMap((name) => templates.get(name) ?? []);

/** The links that take an id or a text from requests of a kind. */
export function linksTo({ kind }: Template, { templates }: Service): Link[] {
  return [...templates.values()].flatMap(linksOf).flatMap((slot) => {
    const source = templates.get(slot.content.step);
    return source?.kind === kind && !isToken(slot, source.step) ? slot.content : [];
  });
}

/** The resource, and all that it was made from. */
export function lineageOf<T extends Resource>(resource: T): T[] {
  const all = new Set([resource]);
  for (const { sources } of all) for (const source of sources.values()) all.add(source);
  return [...all];
}

/** A comment goes with the note that it was written for, whichever other notes there are. */
export function inherited<T extends Resource>(
  source: Template,
  chosen: ReadonlyMap<string, T>,
  service: Service,
): T | undefined {
  for (const [name, resource] of chosen) {
    const ancestors = new Set([service.templates.get(name) as Template]);
    for (const each of ancestors) for (const parent of sourcesOf(each, service)) ancestors.add(parent);
    const found = lineageOf(resource)
      .slice(1)
      .find(({ template }) => template.kind === source.kind);
    if (found !== undefined && [...ancestors].some(({ step }) => step.name === source.step.name))
      return found;
  }
  return undefined;
}

/** A list stands for an item that no earlier one stands for, if it has one. */
export function shiftOf(
  template: Template,
  parts: Parts,
  earlier: readonly Resource[],
  service: Service,
): number {
  if (!template.isRead) return 0;
  const link = linksTo(template, service).find(({ path }) => path.some((name) => /^\d+$/.test(name)));
  if (link === undefined) return 0;
  const taken = new Set(
    earlier.flatMap((each) =>
      each.template.kind === template.kind ? locate(each.parts, link, each.shift)?.value : [],
    ),
  );
  for (let shift = 0; shift <= taken.size; shift++)
    if (!taken.has(locate(parts, link, shift)?.value)) return shift;
  return earlier.length;
}

export const isDeletion = ({ step, label, isRead }: Template): boolean =>
  !isRead &&
  /delete|remove|destroy/i.test(
    `${label} ${JSON.stringify([step.query["_method"], Object(step.body)["_method"]])}`,
  );
