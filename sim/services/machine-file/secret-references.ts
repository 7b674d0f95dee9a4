/**
 * A plan must replay exactly, so its secrets cannot simply be redacted. The plan file names each secret
 * instead, as in `[hidden api.ADMIN_TOKEN]`, and the run substitutes the value.
 */
import type { Plan } from "../../engine/contract/plan.ts";
import { mapLeaves } from "../../engine/text/secrets.ts";

const REFERENCE = /\[hidden ([^\]]+)\]/g;

/** Maps a system name to the secrets known when it was loaded, as name and value. */
export const namedSecrets = new Map<string, ReadonlyMap<string, string>>();

export function withReferences(plan: Plan): Plan {
  const named = [...(namedSecrets.get(plan.system) ?? [])].sort(([, a], [, b]) => b.length - a.length);
  const referring = (text: string): string =>
    named.reduce((rest, [name, value]) => rest.replaceAll(value, () => `[hidden ${name}]`), text);
  return mapTexts(plan, referring);
}

/**
 * Replaces each `[hidden NAME]` in the plan with the secret's value. @throws RangeError if the system has no
 * such secret
 */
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

/**
 * Applies `change` to the strings in operations and faults, the only plan fields that can hold program data.
 * Skips numbers.
 */
function mapTexts(plan: Plan, change: (text: string) => string): Plan {
  const { operations, faults } = plan;
  return {
    ...plan,
    ...mapLeaves({ operations, faults }, (text) => (/^\d+$/.test(text) ? text : change(text))),
  };
}
