/**
 * A plan must stay exact, so it cannot lose a secret as reports do. Its file names the secret instead, as in
 * `[hidden api.ADMIN_TOKEN]`, and a run puts the value back.
 */
import type { Plan } from "../../engine/contract/plan.ts";
import { mapLeaves } from "../../engine/text/secrets.ts";

const REFERENCE = /\[hidden ([^\]]+)\]/g;

/** By the name of a system: the secrets that are known once it is loaded, by their names. */
export const namedSecrets = new Map<string, ReadonlyMap<string, string>>();

export function withReferences(plan: Plan): Plan {
  const named = [...(namedSecrets.get(plan.system) ?? [])].sort(([, a], [, b]) => b.length - a.length);
  const referring = (text: string): string =>
    named.reduce((rest, [name, value]) => rest.replaceAll(value, () => `[hidden ${name}]`), text);
  return mapTexts(plan, referring);
}

/** @throws RangeError if the system lacks one of the secrets */
export function withReferencesResolved(plan: Plan, system: string): Plan {
  const named = namedSecrets.get(system);
  if (named === undefined || !JSON.stringify(plan).includes("[hidden ")) return plan;
  return mapTexts(plan, (text) =>
    text.replaceAll(REFERENCE, (reference, name: string) => {
      const value = named.get(name);
      if (value !== undefined) return value;
      throw new RangeError(
        `the plan has ${reference}, and ${system} has no such secret here: set it, or write its value into the plan`,
      );
    }),
  );
}

/** Only inputs and the steps that faults aim at come from programs. A number stays a number. */
function mapTexts(plan: Plan, change: (text: string) => string): Plan {
  const { operations, faults } = plan;
  return {
    ...plan,
    ...mapLeaves({ operations, faults }, (text) => (/^\d+$/.test(text) ? text : change(text))),
  };
}
