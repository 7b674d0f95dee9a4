import { createTransport } from "nodemailer";
import { smtp, systemOf } from "../../../fixtures/effects/system.mjs";

export const system = systemOf(import.meta.url, smtp({ trouble: {} }), () => {
  const transport = createTransport({ host: "db", port: 25, ignoreTLS: true });
  const insert = async (subject) =>
    void (await transport.sendMail({ from: "a@example.com", to: "b@example.com", subject, text: "hi" }));
  return { insert, dump() {}, churn: () => Promise.all(["twice", "twice"].map(insert)) };
});
