import { refuse } from "./errors.mjs";

/** Calls the payment provider, which answers a repeated key with the first result. A declined card is a 402. */
export async function provider(path, body, idempotencyKey) {
  const response = await fetch(`${process.env.PAYMENTS_URL}/v1/${path}`, {
    method: "POST",
    headers: {
      authorization: `Bearer ${process.env.PAYMENTS_KEY}`,
      "content-type": "application/json",
      "idempotency-key": idempotencyKey,
    },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(4000),
  });
  if (response.status === 402) throw refuse(402, "the card was declined");
  if (!response.ok) throw refuse(502, `the payment provider answered ${response.status}`);
  return response.json();
}
