import type { Cache } from "../node/cache.ts";
import type { Log } from "./log.ts";

/**
 * Logs each completed membership change. Flushes and the exclusion of absent nodes also raise the epoch, but
 * keep the members, and are not logged.
 */
export function logMemberChanges(cache: Pick<Cache, "members" | "subscribe">, log: Log): void {
  const { members: current, previous } = cache.members();
  let known: readonly string[] = (previous ?? current).map(({ id }) => id);
  cache.subscribe(
    (event) => {
      if (event.type !== "cache.membership.changed" || event.previous !== null) return;
      const { members, epoch } = event;
      const changes = [
        ...members.filter((id) => !known.includes(id)).map((id) => `${id} joined`),
        ...known.filter((id) => !members.includes(id)).map((id) => `${id} left`),
      ];
      known = members;
      if (changes.length > 0)
        log("info", `the members changed: ${changes.join(", ")}`, { members: members.join(","), epoch });
    },
    { type: "cache.membership.changed" },
  );
}
