/**
 * Changes one body field of a recorded test request. A plan writes this as the request's id, a space, and the
 * field as JSON.
 */
import type { Data } from "../../../engine/contract/history.ts";
import { jsonOf } from "../openapi/json.ts";
import { type BodyField, withFieldSet } from "../request-source.ts";
import type { TestRequest } from "./suite.ts";

export const requestIdIn = (input: string): string => input.replace(/ .*/s, "");

export const inputWithField = (input: Data, field: BodyField): string =>
  `${requestIdIn(input as string)} ${JSON.stringify(field)}`;

/** Applies the field in `input`, if there is one, to a JSON or URL-encoded body. */
export function variedRequest(request: TestRequest, input: string): TestRequest {
  if (input === request.id) return request;
  const field = JSON.parse(input.slice(request.id.length)) as BodyField;
  const withBody = (body: string): TestRequest => ({
    ...request,
    body: Buffer.from(body).toString("base64"),
  });
  const text = Buffer.from(request.body, "base64").toString();
  const json = jsonOf(text);
  if (typeof json === "object" && json !== null)
    return withBody(JSON.stringify(withFieldSet(json as Data, field)));
  const [form, name] = [new URLSearchParams(text), field.path.join()];
  if (!form.has(name)) return request;
  form.set(name, String(field.value));
  return withBody(form.toString());
}
