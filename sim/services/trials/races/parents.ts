/**
 * A write that stores a reference to a row, such as a new comment's page, relies on that row. The recording
 * may have deleted or moved only some other row of that kind, so this aims such requests at the referenced
 * one.
 */
import type { Data } from "../../../engine/contract/history.ts";
import { fieldsOf } from "../../workloads/openapi/json.ts";
import { referencesIn, type TrialRequest } from "../../workloads/request-source.ts";
import { touches } from "../orders.ts";
import type { Survey } from "../survey.ts";
import type { Candidate, Surveyed } from "../surveyed.ts";
import type { Parent } from "../touched-rows.ts";

/**
 * The fields of a request's input that each hold one value of an earlier response, with that request's id.
 */
function linksOf({ request }: Candidate): { key: string; reference: string; id: string }[] {
  return Object.entries(fieldsOf(request.input)).flatMap(([key, reference]) =>
    typeof reference === "string" ? referencesIn(reference).map((id) => ({ key, reference, id })) : [],
  );
}

const isFrom = ({ origins }: Pick<Parent, "origins">, id: string): boolean =>
  origins.some((each) => each.id === id);

/**
 * The rows that the write's own rows refer to, whether the request names them or the service looks them up.
 */
function parentsOf(child: Candidate): Parent[] {
  const links = linksOf(child);
  const isReliedOn = (parent: Parent): boolean =>
    links.some(({ id }) => isFrom(parent, id)) ||
    child.calls.some((call) => touches(call, "reads", parent.table));
  const all = [...child.rows.values()].flatMap(({ effect, parents }) => (effect.isTemporary ? [] : parents));
  return [...new Map(all.filter(isReliedOn).map((parent) => [parent.name, parent])).values()];
}

/** Aims a request at the parent, if it names a row of the parent's table and changes or deletes that row. */
function aimedAt(parent: Parent, other: Surveyed, child: Candidate): TrialRequest | undefined {
  const changed = [...other.rows.values()].filter(
    ({ isNew, effect }) => !isNew && effect.table === parent.table,
  );
  const target = linksOf(other).find(({ id }) => changed.some((row) => isFrom(row, id)));
  if (target === undefined) return undefined;
  // If the child request does not send the parent's id, take the id from the response that created the
  // parent, at the path that `other` uses for its own row.
  const reference =
    linksOf(child).find(({ id }) => isFrom(parent, id))?.reference ??
    target.reference.replace(target.id, parent.origins[0]?.id ?? "");
  const { f, key, user, input } = other.request;
  return { f, key, input: { ...fieldsOf(input), [target.key]: reference } as Data, ...(user && { user }) };
}

/**
 * Finds requests of other routes that change or delete a row which `child` refers to, in its recorded state.
 */
export async function changesOfParents(
  survey: Survey,
  child: Surveyed,
  labelOf: (f: string) => string,
): Promise<Candidate[]> {
  const known = new Set([...survey.afterEffects.runner.setup, ...child.before].map(({ id }) => id));
  const found: Candidate[] = [];
  for (const parent of parentsOf(child)) {
    const routes = new Set([labelOf(child.request.f)]);
    for (const other of survey.operations) {
      const route = labelOf(other.request.f);
      const request = other.isRead || routes.has(route) ? undefined : aimedAt(parent, other, child);
      if (request === undefined || !referencesIn(request.input).every((id) => known.has(id))) continue;
      const source = { ...other.source, request: () => request };
      const rival = await survey.variant({ ...other, source }, {}, child.before);
      if (rival?.rows.get(parent.name)?.isNew !== false) continue;
      routes.add(route);
      found.push(rival);
    }
  }
  return found;
}
