/**
 * The interface through which an `http()` machine replays recorded calls. `workloads/recorded/providers/`
 * implements it.
 */
import type { HttpCall } from "./http-settings.ts";

/** The headers by which a provider recognizes a repeated request. */
export const KEY_HEADER = /idempoten|^paypal-request-id$|^webhook-id$/;

export interface RecordedAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export interface RecordedRoute {
  /** The method and path pattern, such as `POST /v1/orders/:id/capture`. */
  readonly route: string;
  readonly isRead: boolean;
  /**
   * Returns the response and remembers the call. @param random a random number from the simulated machine,
   * used for new ids
   */
  answer(nowMs: number, random: number): RecordedAnswer;
}

/** Replays a third-party service's recorded responses during one run. */
export interface RecordedProvider {
  /** The names of the recorded routes. */
  readonly requests: readonly string[];
  /** Returns the recorded route that matches the call, or undefined. */
  find(
    call: Pick<HttpCall<unknown>, "method" | "path" | "searchParams" | "headers" | "text">,
  ): RecordedRoute | undefined;
  /** @returns a function that makes the provider forget all calls made after this point */
  save(): () => void;
}
