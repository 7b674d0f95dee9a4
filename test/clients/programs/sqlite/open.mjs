/** Opens a database with the binding that `BINDING` names. */
const binding = await (process.env.BINDING === "node:sqlite"
  ? import("node:sqlite")
  : import("better-sqlite3"));

export const open = (path, options = {}) => new (binding.DatabaseSync ?? binding.default)(path, options);
export const value = (db, sql) => Object.values(db.prepare(sql).get())[0];
export const SqliteError = binding.default.SqliteError ?? Error;
