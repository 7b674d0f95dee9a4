/**
 * The replay sets password changes apart, so each account keeps its first password. Requests that were
 * recorded after a change must therefore send that one.
 */
import type { HttpRequest } from "../http-request.ts";
import type { RecordedAccount, Attributed } from "./account.ts";
import { mapInnerValues, valuesOf } from "./inner-values.ts";
import { namesIn } from "./joins.ts";
import { PASSWORD } from "./stand-ins.ts";

const passwordsIn = (request: HttpRequest): string[] =>
  valuesOf(request).flatMap(({ text, place }) => (PASSWORD.test(place.name) && text !== "" ? text : []));

/**
 * Finds the requests that send a changed password, and maps each to a copy with its account's first password.
 * @param setApart the requests that the replay does not send in their recorded place
 */
export function withFirstPasswords(
  all: readonly Attributed[],
  setApart: readonly Attributed[],
): Map<HttpRequest, HttpRequest> {
  const entranceOf = (account: RecordedAccount | undefined): Attributed | undefined =>
    all.find(
      (each) =>
        each.role !== undefined &&
        (each.created ?? each.account) === account &&
        passwordsIn(each.request).length > 0,
    );
  const copies = new Map<HttpRequest, HttpRequest>();
  for (const change of setApart) {
    // A later recording session starts from a copy of the database, which has the new password.
    const later = all.slice(all.indexOf(change) + 1).filter(({ session }) => session === change.session);
    const passwords = passwordsIn(change.request);
    // An invited user may have joined without a name, so that the next login looks like a new account's.
    const isNameless = namesIn(change.account?.fields ?? new Map()).length === 0;
    for (const { request, account, role } of later) {
      if (!passwordsIn(request).some((each) => passwords.includes(each))) continue;
      if (role !== "login" && account !== change.account) continue;
      const own = entranceOf(account);
      const isChanger = isNameless && own?.role === "login" && later.includes(own);
      const entrance = isChanger ? entranceOf(change.account) : own;
      const [first] = entrance === undefined ? [] : passwordsIn(entrance.request);
      const copy = mapInnerValues(copies.get(request) ?? request, (value, { name, isKey }) =>
        isKey !== true && PASSWORD.test(name) && passwords.includes(String(value)) ? (first ?? value) : value,
      );
      copies.set(request, copy);
    }
  }
  return copies;
}
