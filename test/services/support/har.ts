/** Builds HAR entries, for tests that write their own recordings. */
export const pairs = (fields: object) =>
  Object.entries(fields).map(([name, value]: [string, unknown]) => ({ name, value }));

export function entry(
  line: string,
  body: unknown,
  answer: unknown,
  { status = 200, headers = {}, sets = {} } = {},
) {
  const [method, path] = line.split(" ");
  const postData =
    body === undefined ? undefined : { mimeType: "application/json", text: JSON.stringify(body) };
  const text = typeof answer === "string" ? answer : JSON.stringify(answer);
  return {
    request: { method, url: `https://shop.example.org${path}`, headers: pairs(headers), postData },
    response: { status, headers: pairs(sets), content: { mimeType: "application/json", text } },
  };
}
