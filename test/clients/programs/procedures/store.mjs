// Projects with tasks. A project takes three tasks, which is checked before the write and so can race.
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";

const [users, sessions] = [new Map(), new Map()];
const tables = { projects: new Map(), tasks: new Map() };
let lastId = 0;

export const accounts = {
  signUp: ({ email, password }) => !users.has(email) && Boolean(users.set(email, password)),
  logIn({ email, password }) {
    if (!users.has(email) || users.get(email) !== password) return null;
    const token = randomUUID();
    sessions.set(token, email);
    return token;
  },
  of: (authorization) => sessions.get(authorization?.replace("Bearer ", "")),
};

export const all = (table) => [...tables[table].values()];
export const get = (table, id) => tables[table].get(Number(id)) ?? null;
export const remove = (table, id) => tables[table].delete(Number(id));
export const update = (table, id, fields) => get(table, id) && Object.assign(get(table, id), fields);
export const insert = (table, fields) => tables[table].set(++lastId, { ...fields, id: lastId }).get(lastId);

export async function addTask(fields) {
  const count = all("tasks").filter(({ projectId }) => projectId === fields.projectId).length;
  await delay(5);
  return count < 3 ? insert("tasks", fields) : null;
}
