import { z } from "zod";
import type { LinkCondition } from "../network/link-conditions.ts";
import type { World } from "../world.ts";
import {
  type AnyFaultKind,
  type CommonSpec,
  type FaultContext,
  type FaultKind,
  type FaultTraits,
  type FaultWindow,
  faultWindow,
  type KindWith,
  machineName,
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

export interface MachineFault extends FaultWindow {
  readonly machine: string;
}

type Defaults =
  "machines" | "forgets" | "outages" | "needsJournal" | "impairsNetwork" | "machinesMin" | "start" | "stop";

type Definition<Spec, Fault extends FaultWindow, Own> = Omit<
  FaultKind<Spec, Fault>,
  "faultSchema" | "draw" | Defaults
> &
  Partial<Pick<FaultKind<Spec, Fault>, Defaults>> & {
    readonly draw?: (spec: Spec, context: FaultContext) => Own;
  };

/** A fault kind's name and its own fields: `specShape` in a scenario, and `fields` in a plan. */
interface Named<Kind, Shape, Fields> {
  readonly kind: Kind;
  readonly specShape: Shape;
  readonly fields?: Fields;
}

/** Lifts the condition that a fault has imposed on its scope, or restarts its machine. */
function undo({ scope, effect }: FaultTraits, world: World, fault: MachineFault): void {
  if (scope === "network") world.network.lift(fault);
  else if (scope === "connections") world.sockets.lift(fault);
  else if (scope === "dns") world.sockets.names.lift(fault);
  else if (scope === "origin") world.origin?.lift(fault);
  else if (effect === "stop") world.restart(fault.machine);
  else if (scope === "cpu") world.machine(fault.machine).processor.lift(fault);
  else if (scope === "disk") world.disk(fault.machine).lift(fault);
}

/** Adds the name and the times of a fault, and the defaults that follow from its traits. */
function completed(
  definition: Omit<Definition<unknown, FaultWindow, object>, "draw">,
  fields: z.ZodRawShape | undefined,
  draw: (spec: never, context: FaultContext) => object | undefined,
): AnyFaultKind {
  const { kind, effect, scope, destroys, machines = () => [] } = definition;
  const {
    outages = (fault: FaultWindow) =>
      effect === "stop"
        ? machines(fault).map((machine) => ({ machine, startMs: fault.startMs, endMs: fault.endMs }))
        : [],
  } = definition;
  return {
    machinesMin: scope === "network" || scope === "connections" ? 2 : 1,
    machines,
    outages,
    forgets: (fault: FaultWindow & { keepsDisk?: boolean }, cluster) =>
      cluster.durability === "journal" && (destroys === "memory" || fault.keepsDisk)
        ? []
        : outages(fault, cluster).map(({ machine }) => machine),
    impairsNetwork: effect !== "stop" && scope !== "clock" && scope !== "origin",
    needsConnections: scope === "connections" || scope === "dns",
    needsJournal: () => scope === "disk",
    start() {},
    stop: (world, fault: MachineFault) => definition.start && undo(definition, world, fault),
    ...definition,
    faultSchema: z.strictObject({ kind: z.literal(kind), ...faultWindow, ...fields }),
    draw: (spec: never, context) => ({
      kind,
      startMs: context.startMs,
      endMs: context.endMs,
      ...draw(spec, context),
    }),
  };
}

/** Defines a fault kind. By default it names no machine. */
export function defineFault<
  const Kind extends string,
  Shape extends z.ZodRawShape,
  Fields extends z.ZodRawShape,
>({
  fields,
  draw,
  ...definition
}: Named<Kind, Shape, Fields> &
  Definition<ValuesOf<Shape>, FaultWindow & ValuesOf<Fields>, ValuesOf<Fields>>): KindWith<Kind, Fields> {
  return completed(definition, fields, (spec, context) => draw?.(spec, context)) as KindWith<Kind, Fields>;
}

/** Defines a fault kind that hits one machine, drawn from those that `among` allows. */
export function machineFault<
  const Kind extends string,
  Shape extends z.ZodRawShape,
  Fields extends z.ZodRawShape = {},
>({
  fields,
  draw,
  ...definition
}: Named<Kind, Shape, Fields> &
  Definition<ValuesOf<Shape>, MachineFault & ValuesOf<Fields>, ValuesOf<Fields>>): KindWith<
  Kind,
  { machine: z.ZodString } & Fields
> {
  return completed(
    { ...definition, machines: ({ machine }: MachineFault) => [machine] },
    { machine: machineName, ...fields },
    (spec, context) => ({ machine: context.draw.pick("machine", context.targets), ...draw?.(spec, context) }),
  ) as KindWith<Kind, { machine: z.ZodString } & Fields>;
}

interface LinkDefinition<Spec, Own> extends Pick<
  FaultKind<Spec, FaultWindow>,
  "summary" | "effect" | "scope" | "real" | "checkSpec"
> {
  readonly draw: (spec: Spec, context: FaultContext) => Own;
  /** @param matches whether the fault affects a link */
  readonly start: (world: World, fault: FaultWindow & Own, matches: LinkCondition["matches"]) => void;
}

/**
 * Defines a fault kind that affects all links, or those that `from` and `to` select. `specShape` and `fields`
 * are its other fields in a scenario and in a plan.
 */
export function linkFault<
  const Kind extends string,
  Shape extends z.ZodRawShape,
  Fields extends z.ZodRawShape,
>({
  fields,
  ...definition
}: Named<Kind, Shape, Fields> & LinkDefinition<ValuesOf<Shape>, ValuesOf<Fields>>): KindWith<
  Kind,
  Fields & typeof linksFields
> {
  const { draw, start } = definition;
  const onLinks: Parameters<typeof completed>[0] = {
    ...definition,
    specShape: { ...definition.specShape, ...linksShape },

    destroys: "nothing",
    checkSpec(spec: ValuesOf<Shape> & LinksSpec & CommonSpec, setting) {
      const problems = definition.checkSpec?.(spec, setting) ?? [];
      return problems.length > 0 ? problems : checkLinks(spec, setting.places);
    },
    start: (world, fault: FaultWindow & ValuesOf<Fields> & LinksSpec) =>
      start(world, fault, matchesLinks(world.places, fault)),
  };
  return completed(onLinks, { ...fields, ...linksFields }, (spec, context) => ({
    ...draw(spec, context),
    ...linksOf(spec),
  })) as KindWith<Kind, Fields & typeof linksFields>;
}
