export interface Step {
  readonly method?: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  /** Must be in the text `STATUS BODY` of the response. */
  readonly expected: string;
}

/** What one client does, in order. */
export type Visit = (id: string) => readonly Step[];

export const PORT = 8080;

/** @returns the first response that is not as expected */
export async function send(
  origin: string,
  steps: readonly Step[],
  signal: AbortSignal | null = null,
): Promise<string | null> {
  for (const { method = "GET", path, headers, body, expected } of steps) {
    const response = await fetch(origin + path, {
      method,
      headers: { ...(body !== undefined && { "content-type": "application/json" }), ...headers },
      body: JSON.stringify(body),
      signal,
    });
    const text = `${response.status} ${await response.text()}`;
    if (!text.includes(expected)) return `${method} ${path}: expected ${expected}, got ${text.slice(0, 300)}`;
  }
  return null;
}
