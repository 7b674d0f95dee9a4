/** A promise that is sent before the disk has it does harm only if the machine crashes at that moment. This needs no crash. */
import type { Policy } from "../../../src/policies/policy.ts";
import type { SafeJournal } from "./synced-wal.ts";

/** The same policy, which reports a promise that counts as kept while the disk reports a lower one. */
export function promisingSafely(
  policy: Policy,
  safe: Pick<SafeJournal, "life">,
  report: (contradiction: string) => void,
): Policy {
  return {
    ...policy,
    create: (kit) =>
      policy.create({
        ...kit,
        keepPromise: (counter, done) =>
          kit.keepPromise(counter, () => {
            const { promised = 0 } = safe.life() ?? {};
            if (promised < counter)
              report(`${kit.self} promised ${counter}, and its disk has promises up to ${promised}`);
            done();
          }),
      }),
  };
}
