/**
 * A write that stores a reference to a row, such as a new comment's page, relies on that row. The recording
 * may have deleted or moved only some other row of that kind, so this aims such requests at the referenced
 * one.
 */
import type { Data } from "../../../engine/contract/history.ts";
import { fieldsOf } from "../../workloads/openapi/json.ts";
import { referencesIn, type TrialRequest } from "../../workloads/request-source.ts";
import { valuesIn } from "../outcome.ts";
import type { Survey } from "../survey.ts";
import type { Candidate, Surveyed } from "../surveyed.ts";

/**
 * The fields of a request's input that each hold one value of an earlier response, with that request's id.
 */
function linksOf({ request }: Candidate): { key: string; reference: string; id: string }[] {
  return Object.entries(fieldsOf(request.input)).flatMap(([key, reference]) =>
    typeof reference === "string" ? referencesIn(reference).map((id) => ({ key, reference, id })) : [],
  );
}

/** Whether the write stores the value of this input field in a row, other than as that row's own key. */
function stores({ answer, seen }: Candidate, key: string): boolean {
  const value = String(fieldsOf(answer.input)[key]);
  return seen.effects.some(
    ({ row, keyFields, count, isTemporary }) =>
      count > 0 &&
      isTemporary !== true &&
      Object.entries(row).some(
        ([name, field]) =>
          (keyFields.length > 1 || !keyFields.includes(name)) && valuesIn(field).map(String).includes(value),
      ),
  );
}

/**
 * Finds requests of other routes that change or delete a row which `child` refers to, in its recorded state.
 */
export async function changesOfParents(
  survey: Survey,
  child: Surveyed,
  labelOf: (f: string) => string,
): Promise<Candidate[]> {
  const labels = new Map(survey.allRequests.map(({ id, f }) => [id, labelOf(f)]));
  const known = new Set([...survey.afterEffects.runner.setup, ...child.before].map(({ id }) => id));
  const aimed = new Map<string, [Surveyed, TrialRequest]>();
  for (const parent of linksOf(child).filter(({ key }) => stores(child, key)))
    for (const other of survey.operations) {
      const label = labelOf(other.request.f);
      if (other.isRead || label === labelOf(child.request.f) || aimed.has(`${label} ${parent.id}`)) continue;
      const changed = [...other.rows.values()].flatMap(({ isNew, origins }) => (isNew ? [] : origins));
      const target = linksOf(other).find(
        ({ id }) => labels.get(id) === labels.get(parent.id) && changed.some((origin) => origin.id === id),
      );
      if (target === undefined) continue;
      const { f, key, user } = other.request;
      const input = { ...fieldsOf(other.request.input), [target.key]: parent.reference } as Data;
      if (referencesIn(input).every((id) => known.has(id)))
        aimed.set(`${label} ${parent.id}`, [other, { f, key, input, ...(user && { user }) }]);
    }
  const found: Candidate[] = [];
  for (const [other, request] of aimed.values()) {
    const source = { ...other.source, request: () => request };
    const rival = await survey.variant({ ...other, source }, {}, child.before);
    if (rival !== null && [...rival.rows.values()].some(({ isNew }) => !isNew)) found.push(rival);
  }
  return found;
}
