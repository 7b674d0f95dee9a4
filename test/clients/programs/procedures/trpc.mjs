import { initTRPC, TRPCError } from "@trpc/server";
import { createHTTPServer } from "@trpc/server/adapters/standalone";
import superjson from "superjson";
import { z } from "zod";
import { accounts, addProject, addTask, all, get, removeTask, updateProject } from "./store.mjs";

const t = initTRPC.context().create({ transformer: superjson });
function refuse(code) {
  throw new TRPCError({ code });
}
const guarded = t.procedure.use(({ ctx, next }) => (ctx.user ? next() : refuse("UNAUTHORIZED")));
const account = z.object({ email: z.string().email(), password: z.string().min(8) });
const id = z.number().int();
const project = z.object({ name: z.string().min(20).max(22), colour: z.enum(["red", "green"]).optional() });

const router = t.router({
  auth: t.router({
    signUp: t.procedure.input(account).mutation(({ input }) => accounts.signUp(input) || refuse("CONFLICT")),
    login: t.procedure
      .input(account)
      .mutation(({ input }) => accounts.logIn(input) ?? refuse("UNAUTHORIZED")),
    logout: t.procedure.mutation(() => {}),
  }),
  project: t.router({
    list: guarded.query(() => all("projects")),
    byId: guarded.input(id).query(({ input }) => get("projects", input)),
    create: guarded.input(project).mutation(({ input }) => addProject(input)),
    update: guarded
      .input(z.object({ id, data: project }))
      .mutation(({ input }) => updateProject(input.id, input.data) ?? refuse("NOT_FOUND")),
  }),
  task: t.router({
    get: guarded.input(z.object({ id })).query(({ input }) => get("tasks", input.id) ?? refuse("NOT_FOUND")),
    add: guarded
      .input(z.object({ projectId: id }))
      .input(z.object({ title: z.string(), due: z.date(), cents: z.bigint() }))
      .mutation(async ({ input }) =>
        get("projects", input.projectId)
          ? ((await addTask(input)) ?? refuse("CONFLICT"))
          : refuse("NOT_FOUND"),
      ),
    delete: guarded.input(z.object({ id })).mutation(({ input }) => removeTask(input.id)),
  }),
});

const createContext = ({ req }) => ({ user: accounts.of(req.headers.authorization) });
createHTTPServer({ router, createContext }).listen(80);
