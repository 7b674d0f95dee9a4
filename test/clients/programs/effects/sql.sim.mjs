// Runs any SQL that a test sends.
import { createPool } from "mysql2/promise";
import { mysql, systemOf } from "../../../fixtures/effects/system.mjs";

export const system = systemOf(import.meta.url, mysql(), () => {
  const pool = createPool({ host: "db", user: "app", database: "app", multipleStatements: true });
  let other;
  return {
    run: async (sql) => (await pool.query(sql))[0],
    inOtherSession: async (sql) => void (await (other ??= await pool.getConnection()).query(sql)),
  };
});
