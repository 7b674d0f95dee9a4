import { z } from "zod";
import type { Range } from "../quantities/quantity-text.ts";
import { factorRange } from "../quantities/quantity.ts";
import { drawFactor } from "./draw-amount.ts";
import { delayFactor, type FaultKind, faultWindow, machineName } from "./fault-kind.ts";
import { checkLinks, linksShape, type LinksSpec, matchesLinks } from "./fault-places.ts";

const faultSchema = z.strictObject({
  kind: z.literal("slow-link"),
  ...faultWindow,
  from: machineName,
  to: machineName,
  /** Every message on the link takes this many times as long. */
  factor: delayFactor,
});

type SlowLink = z.infer<typeof faultSchema>;

interface SlowLinkSpec extends LinksSpec {
  readonly factor: Range;
}

export const slowLink = {
  kind: "slow-link",
  summary:
    "Messages from one machine to another take many times as long, in that direction only. Causes: a cable that needs retransmissions, a congested route, a proxy that swaps (a gray failure).",
  specShape: { factor: factorRange.prefault("10..1000"), ...linksShape },
  faultSchema,
  machinesMin: 2,
  impairsNetwork: true,
  checkSpec: (spec, { places }) => checkLinks(spec, places),
  draw(spec, { machines, places, draw, startMs, endMs }) {
    const { from, to } = firstLink(draw.shuffle("link", machines), matchesLinks(places, spec));
    const factor = drawFactor(draw, spec.factor);
    return { kind: "slow-link", startMs, endMs, from, to, factor };
  },
  machines: (fault) => [fault.from, fault.to],
  forgets: () => [],
  start: (world, fault) =>
    world.network.impose(fault, {
      matches: (from, to) => from === fault.from && to === fault.to,
      delayFactor: fault.factor,
    }),
  stop: (world, fault) => world.network.lift(fault),
} satisfies FaultKind<SlowLinkSpec, SlowLink>;

/** The link between the first two machines that match, as the default. */
function firstLink(machines: readonly string[], matches: (from: string, to: string) => boolean) {
  for (const from of machines) {
    const to = machines.find((machine) => machine !== from && matches(from, machine));
    if (to !== undefined) return { from, to };
  }
  throw new RangeError("no link of the cluster is meant");
}
