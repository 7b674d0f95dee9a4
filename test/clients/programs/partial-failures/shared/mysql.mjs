import mysql from "mysql2/promise";

export const pool = mysql.createPool({ uri: process.env.DATABASE_URL, connectTimeout: 5000 });
pool.on("connection", (connection) =>
  connection.on("error", (error) => console.error("mysql:", error.message)),
);

export const query = async (db, sql, values) => (await db.query(sql, values))[0];
export const first = async (db, sql, values) => (await query(db, sql, values))[0];
