/** Takes orders, and has each charged by the payments service. Nothing here knows the simulator. */
import express from "express";

const { PORT = "3000", PAYMENTS_URL = "http://localhost:3001", CHARGES_ONCE = "yes" } = process.env;

const app = express();
app.use(express.json());

app.post("/orders", async (request, response) => {
  const { id, amount } = request.body as { id: string; amount: number };
  for (let attempt = 1; attempt <= 3; attempt++) {
    try {
      const charged = await fetch(`${PAYMENTS_URL}/charges`, {
        method: "POST",
        headers: {
          "content-type": "application/json",
          // Without it nobody can tell a repeated request from a new one.
          ...(CHARGES_ONCE === "yes" && { "idempotency-key": id }),
        },
        body: JSON.stringify({ order: id, amount }),
        signal: AbortSignal.timeout(250),
      });
      if (charged.ok) {
        response.status(201).json({ id });
        return;
      }
    } catch (error) {
      console.warn(`attempt ${attempt} to charge ${id}: ${String(error)}`);
    }
  }
  response.status(503).json({ error: "payments do not answer" });
});

app.listen(Number(PORT), () => console.log(`orders listen on ${PORT}`));
