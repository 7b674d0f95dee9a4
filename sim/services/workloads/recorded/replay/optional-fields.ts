/**
 * Distinguishes an update's optional content fields from the id and version fields that a client must send.
 */
import type { Effect } from "../../../stores/effect.ts";
import { isObject, leavesOf } from "../../openapi/json.ts";
import { isNamedLikeId, isToken, type Template } from "./template.ts";

/**
 * Returns the numbers that an update stored, and those that identified its row: keys, and versions that
 * increased by one.
 */
function numbersIn(effects: readonly Effect[]): Record<"stored" | "keys" | "versions", number[]> {
  const fieldsOf = (sign: number) =>
    effects
      .filter(({ count }) => Math.sign(count) === sign)
      .flatMap(({ table, row, keyFields }) =>
        leavesOf(row).map(([name, value]) => ({
          column: `${table} ${name}`,
          value: Number(value),
          isKey: keyFields.includes(name),
        })),
      );
  const [before, after] = [fieldsOf(-1), fieldsOf(1)];
  const changes = before.flatMap(({ column, value: from }) =>
    after.flatMap((each) => (each.column === column && each.value !== from ? { from, to: each.value } : [])),
  );
  return {
    stored: changes.map(({ to }) => to),
    keys: before.flatMap(({ isKey, value }) => (isKey ? value : [])),
    versions: changes.flatMap(({ from, to }) => (to === from + 1 ? from : [])),
  };
}

/**
 * Lists the body fields that an update may omit, judging by the rows that it changed, or else by the fields'
 * names.
 */
export function optionalFields({ step: { body }, slots }: Template, effects: readonly Effect[]): string[] {
  const { stored, keys, versions } = numbersIn(effects);
  const identifying = slots.some(({ place }) => place.part === "path") ? versions : [...keys, ...versions];
  return Object.keys(isObject(body) ? body : {}).filter((name) => {
    const slot = slots.find(({ place }) => place.part === "body" && place.name === name);
    if (slot !== undefined && isToken(slot, undefined)) return false;
    const sent = slot !== undefined && "value" in slot.content ? Number(slot.content.value) : NaN;
    const isOpen = Number.isNaN(sent) || stored.includes(sent) === identifying.includes(sent);
    return isOpen ? !isNamedLikeId(name) : stored.includes(sent);
  });
}
