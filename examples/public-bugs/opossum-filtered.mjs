/**
 * Asks a service for a payment, through a circuit breaker. That there is none is no failure of the service.
 */
import { answerWith } from "./requests.mjs";

const { default: CircuitBreaker } =
  process.env.RELEASE === "4.2.1" ? await import("opossum-4.2.1") : await import("opossum-4.2.4");

async function payment() {
  const response = await fetch("http://payments/latest");
  if (!response.ok) throw Object.assign(new Error("no payment"), { status: response.status });
  return response.text();
}

const breaker = new CircuitBreaker(payment, {
  timeout: 500,
  errorThresholdPercentage: 50,
  resetTimeout: 1000,
  errorFilter: ({ status }) => status === 404,
});

answerWith(async () => {
  try {
    return await breaker.fire();
  } catch (error) {
    if (error.status === 404) return "none yet";
    throw error;
  }
});
