import { z } from "zod";
import type { LinkCondition } from "../network/link-conditions.ts";
import type { World } from "../world.ts";
import {
  type CommonSpec,
  type FaultKind,
  type FaultWindow,
  faultWindow,
  type KindWith,
  type FaultContext,
  type ValuesOf,
} from "./fault-kind.ts";
import {
  checkLinks,
  linksFields,
  linksOf,
  linksShape,
  type LinksSpec,
  matchesLinks,
} from "./fault-places.ts";

interface Definition<Spec, Own> extends Pick<
  FaultKind<Spec, FaultWindow>,
  "summary" | "needsConnections" | "checkSpec" | "stop"
> {
  /** Draws the values of `fields`. */
  readonly draw: (spec: Spec, context: FaultContext) => Own;
  /** @param matches whether the fault affects a link */
  readonly start: (world: World, fault: FaultWindow & Own, matches: LinkCondition["matches"]) => void;
}

/**
 * A kind of fault that affects all links, or those that `from` and `to` select. `specShape` and `fields` are its
 * other fields in a scenario and in a plan.
 */
export function linkFault<
  const Kind extends string,
  Shape extends z.ZodRawShape,
  Fields extends z.ZodRawShape,
>({
  fields,
  ...definition
}: { readonly kind: Kind; readonly specShape: Shape; readonly fields: Fields } & Definition<
  ValuesOf<Shape>,
  ValuesOf<Fields>
>): KindWith<Kind, Fields & typeof linksFields> {
  const { kind, draw, start } = definition;
  return {
    ...definition,
    specShape: { ...definition.specShape, ...linksShape },
    faultSchema: z.strictObject({ kind: z.literal(kind), ...faultWindow, ...fields, ...linksFields }),
    machinesMin: 2,
    impairsNetwork: true,
    checkSpec(spec: ValuesOf<Shape> & LinksSpec & CommonSpec, setting) {
      const problems = definition.checkSpec?.(spec, setting) ?? [];
      return problems.length > 0 ? problems : checkLinks(spec, setting.places);
    },
    draw: (spec: ValuesOf<Shape> & LinksSpec, context) => ({
      kind,
      startMs: context.startMs,
      endMs: context.endMs,
      ...draw(spec, context),
      ...linksOf(spec),
    }),
    machines: () => [],
    forgets: () => [],
    start: (world, fault: FaultWindow & ValuesOf<Fields> & LinksSpec) =>
      start(world, fault, matchesLinks(world.places, fault)),
  };
}
