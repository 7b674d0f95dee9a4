/**
 * A worker's result with the secrets that occur in it. Only the main thread prints, so it must learn which
 * values to redact.
 */
import { guardStream } from "../files/output.ts";
import { knownSecrets, withoutSecretsInError } from "../text/secrets.ts";

export interface WithSecrets<Result> {
  readonly result: Result;
  readonly secrets: readonly string[];
}

/** In a worker thread: does a task, and adds the secrets that occur in its result. */
export async function sendSecrets<Result>(work: () => Promise<Result>): Promise<WithSecrets<Result>> {
  guardStream(process.stdout, process.env);
  guardStream(process.stderr, process.env);
  try {
    const result = await work();
    const found = knownSecrets.isUsed ? knownSecrets.find(JSON.stringify([result], asJson)) : [];
    return { result, secrets: [...new Set(found.map(({ value }) => value))] };
  } catch (error) {
    throw withoutSecretsInError(error);
  } finally {
    // Forget the secrets after each task, or the list would grow with the new tokens of every run.
    knownSecrets.forget();
  }
}

/** In the main thread: registers the secrets that a worker has sent, and returns its result. */
export function receiveSecrets<Result>({ result, secrets }: WithSecrets<Result>): Result {
  for (const value of secrets) knownSecrets.add(value);
  return result;
}

function asJson(_name: string, value: unknown): unknown {
  if (value instanceof Map || value instanceof Set) return [...value];
  return value instanceof Error ? value.stack : typeof value === "bigint" ? String(value) : value;
}
