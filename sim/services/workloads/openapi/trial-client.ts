/**
 * Sends the requests of race and fault experiments unchanged, as the planned user. It never logs in again
 * after a 401.
 */
import { LOG_IN } from "../request-source.ts";
import type { OpenapiSettings } from "../declarations.ts";
import type { Client, WorkloadCall } from "../generated-workload.ts";
import { answerText, isFailure } from "./exchange.ts";
import { lastSegment } from "./ids.ts";
import { fieldsOf, jsonOf, leavesOf, textOf } from "./json.ts";
import { type Api, createSession, type Session } from "./session.ts";

export function createTrialClient(api: Api, client: Client): (call: WorkloadCall) => Promise<unknown> {
  const { login } = (client.declared as { readonly $openapi: OpenapiSettings }).$openapi;
  const routes = new Map(api.routes.map((route) => [route.name, route]));
  const sessions = new Map<number, Session>();

  async function logIn(call: WorkloadCall): Promise<unknown> {
    const { user = 1 } = call;
    const output = { status: 200, body: {}, account: [] as unknown[], knowsUsers: false };
    const noting =
      (fetch: Client["fetch"]): Client["fetch"] =>
      async (url, init) => {
        const response = await fetch(url, init);
        if (!response.ok) return response;
        Object.assign(output.body, fieldsOf(jsonOf(await response.clone().text())));
        output.account = leavesOf(jsonOf(textOf(init?.body))).flatMap(([name, value]) =>
          /mail|name/i.test(name) ? value : [],
        );
        return response;
      };
    const asUser: OpenapiSettings["login"] = ({ url, signal, fetch }) =>
      login?.({
        url,
        signal,
        fetch: noting(fetch),
        // Notes whether `login` reads `user`. A `login` function that never does supports only one account.
        get user() {
          output.knowsUsers = true;
          return user;
        },
      }) ?? {};
    const session = createSession(api, { ...client, declared: { $openapi: { login: asUser } } });
    await session.logIn(call);
    sessions.set(user, session);
    return output;
  }

  const anonymous = createSession(api, client);
  return async (call) => {
    if (call.f === LOG_IN) return logIn(call);
    const route = routes.get(call.f);
    if (route === undefined) throw new Error(`the machine file has no operation "${call.f}"`);
    const session = sessions.get(call.user ?? 1) ?? anonymous;
    const exchange = await session.sendOnce(route, fieldsOf(call.input), call);
    if (isFailure(exchange)) throw new Error(answerText(exchange));
    const { status, body, location, etag } = exchange;
    return { status, body, etag, location: location && lastSegment(location) };
  };
}
