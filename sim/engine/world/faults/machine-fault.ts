import { z } from "zod";
import {
  type FaultKind,
  type FaultWindow,
  faultWindow,
  type KindWith,
  machineName,
  type FaultContext,
  type ValuesOf,
} from "./fault-kind.ts";

export interface MachineFault extends FaultWindow {
  readonly machine: string;
}

type Definition<Spec, Own> = Omit<
  FaultKind<Spec, MachineFault & Own>,
  "faultSchema" | "draw" | "machines" | "forgets"
> &
  Partial<Pick<FaultKind<Spec, MachineFault & Own>, "forgets">> & {
    /** Draws the values of `fields`. */
    readonly draw?: (spec: Spec, context: FaultContext) => Own;
  };

/**
 * A kind of fault that hits one machine, which is drawn from those that `among` allows. `fields` are its fields
 * in a plan besides the times and the machine. By default the machine forgets nothing.
 */
export function machineFault<
  const Kind extends string,
  Shape extends z.ZodRawShape,
  Fields extends z.ZodRawShape = {},
>({
  fields,
  draw,
  ...definition
}: { readonly kind: Kind; readonly specShape: Shape; readonly fields?: Fields } & Definition<
  ValuesOf<Shape>,
  ValuesOf<Fields>
>): KindWith<Kind, { machine: z.ZodString } & Fields> {
  const { kind } = definition;
  return {
    forgets: () => [],
    ...definition,
    faultSchema: z.strictObject({
      kind: z.literal(kind),
      ...faultWindow,
      machine: machineName,
      ...(fields as Fields),
    }),
    draw: (spec: ValuesOf<Shape>, context) => ({
      kind,
      startMs: context.startMs,
      endMs: context.endMs,
      machine: context.draw.pick("machine", context.targets),
      ...draw?.(spec, context),
    }),
    machines: ({ machine }: MachineFault) => [machine],
  };
}
