/** Builds the read requests that the fault-free run and the final check send to an OpenAPI service. */
import {
  type ExpectedResource,
  type RetryPolicy,
  type ReadResult,
  resultOfRead,
  retried,
} from "../read-back.ts";
import { type Created, type Exchange, isSuccess } from "./exchange.ts";
import type { Expectation } from "./expectations.ts";
import { drawInput } from "./inputs.ts";
import type { Input, Route } from "./routes.ts";
import type { Session } from "./session.ts";

export interface Reader extends RetryPolicy {
  readonly session: Session;
  readonly id: string;
  readonly machine: string;
}

export function send(
  { session, id, machine, timeoutMs }: Reader,
  route: Route,
  input: Input,
): Promise<Exchange> {
  return session.send(route, input, { id, machine, signal: session.client.timeout(timeoutMs) });
}

export function read(reader: Reader, { route, created, input }: Created): Promise<Exchange> {
  const reading = route.creates?.read as Route;
  const drawn = drawInput(reading, reader.session.api.values, 0);
  // Reuse the creation's query, headers and cookies, because they may select the tenant.
  const place = (name: "query" | "header" | "cookie") =>
    Object.fromEntries(
      reading.parameters.flatMap((each) => {
        const key = String(each["name"]);
        const value = input[name]?.[key] ?? (each["required"] === true ? drawn[name]?.[key] : undefined);
        return each["in"] === name && value !== undefined ? [[key, value]] : [];
      }),
    );
  return send(reader, reading, {
    ...created.read,
    query: place("query"),
    header: place("header"),
    cookie: place("cookie"),
  });
}

const resultOf = (response: Exchange, isShownBy: Expectation["isShownBy"] = () => true): ReadResult =>
  resultOfRead(response, isSuccess(response), () => isShownBy(response));

export const isMissing = (response: Exchange): boolean => ["missing", "empty"].includes(resultOf(response));

export const expectedResource = (
  reader: Reader,
  { creation, deletion, isShownBy }: Expectation,
): ExpectedResource<Exchange> => ({
  creation,
  deletion,
  mustBeShown: true,
  async read(machine) {
    const response = await read({ ...reader, machine }, creation);
    return { response, result: resultOf(response, isShownBy) };
  },
  confirmLoss: () => wouldBeReadable(reader, creation),
});

/**
 * Whether the resource should be readable, unlike a draft. Unless it was read earlier, creates and reads a
 * similar one.
 */
async function wouldBeReadable(reader: Reader, creation: Created): Promise<boolean> {
  const isRead = (each: Exchange): boolean => each.route.method === "GET" && resultOf(each) === "shown";
  const earlier = reader.session.exchanges.filter(({ operation }) => operation !== reader.id);
  const isOfResource = ({ path, startMs }: Exchange): boolean =>
    path === creation.created.path && startMs >= creation.endMs;
  if (earlier.filter(isOfResource).some(isRead)) return true;
  const copy = await send(reader, creation.route, creation.input);
  return copy.created !== undefined && isRead(await read(reader, { ...copy, created: copy.created }));
}

/** Logs in with retries. Resolves to null on success, or else to the error message. */
export function logIn(reader: Reader): Promise<string | null> {
  const { session, id, machine, timeoutMs } = reader;
  const attempt = (): Promise<string | null> =>
    session.logIn({ id, machine, signal: session.client.timeout(timeoutMs) }).then(
      () => null,
      (error: Error) => error.message,
    );
  return retried(reader, attempt, (error) => error === null);
}
