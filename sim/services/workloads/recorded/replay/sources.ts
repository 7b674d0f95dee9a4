/** Finds the earlier requests that a request template takes its values from. */
import { reachableFrom } from "../../../../engine/kernel/collections.ts";
import type { Parts } from "../response-parts.ts";
import type { Link } from "../script/script.ts";
import { locate } from "./inputs.ts";
import { isToken, linksOf, type Template } from "./template.ts";
import type { Service } from "./user.ts";

/** An accepted request whose response values later requests can use. */
export interface Resource {
  readonly template: Template;
  readonly parts: Parts;
  /** The requests that this one took values from, by name. */
  readonly sources: ReadonlyMap<string, this>;
  /** For a list response, the index offset of the item that this resource represents. See `locate`. */
  readonly shift: number;
}

/** Returns the requests that a template takes values from, in recorded order, excluding sign-in requests. */
export function sourcesOf(template: Template, { templates }: Service): Template[] {
  const names = new Set(linksOf(template).map(({ content }) => content.step));
  return [...templates.values()].filter(({ step }) => names.has(step.name) && !step.isSignIn);
}

/**
 * Moves writes that work only once from the sign-in back to their recorded place. Race tests roll data back,
 * so can repeat them.
 */
export function inRecordedOrder(service: Service): Service {
  const restored = ({ isSetup, ...template }: Template): Template =>
    isSetup === undefined ? template : { ...template, step: { ...template.step, isSignIn: false } };
  return {
    ...service,
    templates: new Map([...service.templates].map(([name, each]) => [name, restored(each)])),
  };
}

/** Whether `known`, which is keyed by request name, has every request that the template takes values from. */
export const isReady = (template: Template, known: ReadonlyMap<string, unknown>, service: Service): boolean =>
  sourcesOf(template, service).every(({ step }) => known.has(step.name));

export const needsOf = ({ needs = [] }: Template, { templates }: Service): Template[] =>
  needs.flatMap((name) => templates.get(name) ?? []);

/** Returns all references to ids or strings (but not tokens) in the responses of this kind of request. */
export function linksTo({ kind }: Template, { templates }: Service): Link[] {
  return [...templates.values()].flatMap(linksOf).flatMap((slot) => {
    const source = templates.get(slot.content.step);
    return source?.kind === kind && !isToken(slot, source.step) ? slot.content : [];
  });
}

/** Returns the resource and, transitively, every resource that it was created from. */
export function lineageOf<T extends Resource>(resource: T): T[] {
  return reachableFrom([resource], ({ sources }) => sources.values());
}

/**
 * Finds the `source` resource among the ancestors of those already chosen, so that a comment is paired with
 * its own note.
 */
export function inherited<T extends Resource>(
  source: Template,
  chosen: ReadonlyMap<string, T>,
  service: Service,
): T | undefined {
  for (const [name, resource] of chosen) {
    const ancestors = reachableFrom([service.templates.get(name) as Template], (each) =>
      sourcesOf(each, service),
    );
    const found = lineageOf(resource)
      .slice(1)
      .find(({ template }) => template.kind === source.kind);
    if (found !== undefined && ancestors.some(({ step }) => step.name === source.step.name)) return found;
  }
  return undefined;
}

/**
 * Picks an item of a list response that no earlier read has picked, if there is one, and returns its offset.
 */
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
