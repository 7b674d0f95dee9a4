import type { CacheEvent } from "../../../src/index.ts";
import { ask, type SeenNode } from "./cluster-view.ts";

type MembersEvent = Extract<CacheEvent, { readonly type: "cache.membership.changed" }>;

/** An operator stops a machine when its audit log says that it may go, so that must report what the node itself goes by. */
export function reportsOtherMembers(self: SeenNode, event: MembersEvent): string | null {
  const known = ask(self, ({ members }) => members?.())?.configuration;
  if (known === undefined) return null;
  const namesOf = (members: typeof known.members): string => members.map(({ id }) => id).join(", ");
  const said = [event.epoch, event.members.join(", "), event.previous?.join(", ") ?? null, event.isMember];
  const right = [
    known.epoch,
    namesOf(known.members),
    known.previous === null ? null : namesOf(known.previous),
    known.members.some(({ id }) => id === self.id),
  ];
  if (said.every((field, place) => field === right[place])) return null;
  return `the audit log of ${self.id} tells of the members ${JSON.stringify(said)}, and it goes by ${JSON.stringify(right)}`;
}
