// Projects with tasks, in memory or in a file. A project takes three tasks, which is checked before the write and so can race.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";

const { DATABASE } = process.env;
const memory = { lastId: 0, users: {}, projects: {}, tasks: {} };
const load = () =>
  DATABASE === undefined
    ? memory
    : existsSync(DATABASE)
      ? JSON.parse(readFileSync(DATABASE))
      : structuredClone(memory);
function change(work) {
  const state = load();
  const result = work(state);
  if (DATABASE !== undefined) writeFileSync(DATABASE, JSON.stringify(state));
  return result;
}
const insert = (table, row) =>
  change((state) => (state[table][++state.lastId] = { ...row, id: state.lastId }));

export const accounts = {
  signUp: ({ email, password }) =>
    !load().users[email] && change(({ users }) => Boolean((users[email] = password))),
  logIn: ({ email, password }) => (load().users[email] === password ? btoa(email) : null),
  of: (authorization) => authorization?.startsWith("Bearer ") && atob(authorization.slice(7)),
};

export const all = (table) => Object.values(load()[table]);
export const get = (table, id) => load()[table][id] ?? null;
export const addProject = (fields) => insert("projects", fields);
export const removeTask = (id) => get("tasks", id) !== null && change(({ tasks }) => delete tasks[id]);
export const updateProject = (id, fields) =>
  get("projects", id) && change(({ projects }) => Object.assign(projects[id], fields));

export async function addTask({ projectId, title }) {
  const count = all("tasks").filter((task) => task.projectId === projectId).length;
  await delay(20);
  return count < 3 ? insert("tasks", { projectId, title }) : null;
}
