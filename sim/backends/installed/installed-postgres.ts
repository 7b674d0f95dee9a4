/** PostgreSQL as it is installed on this computer, in lockstep with virtual time. */
import { join } from "node:path";
import { runningInstance } from "../../nodejs/program-instance.ts";
import { realWork } from "../../nodejs/work/real-work.ts";
import { messagesOf, STARTUP } from "../postgres/protocol.ts";
import { applySchema, type AppliedSchema } from "../schema/apply-schema.ts";
import type { Schema } from "../schema/read-schema.ts";
import { ShelfError } from "../shelf-error.ts";
import { loadShelfProgram, type ShelfMachine } from "../shelf-machine.ts";
import type { InstalledServer, serve } from "./installed-server.ts";
import { Link } from "./link.ts";
import { Lockstep } from "./lockstep.ts";
import {
  copyFiles,
  createFiles,
  createFolder,
  findInstallation,
  findOwner,
  type ServerProcess,
  startServer,
} from "./server-process.ts";

export async function loadInstalled(schema: Schema, connectionsMax: number): Promise<ShelfMachine> {
  const gate = await loadShelfProgram("installed-server");
  const [programs, owner] = [findInstallation(), findOwner()];
  const folder = createFolder(owner);
  const [template, data, socket] = ["template", "data", ".s.PGSQL.5432"].map((name) =>
    join(folder, name),
  ) as [string, string, string];
  const start = (files: string, told: (line: string) => void): Promise<ServerProcess> =>
    startServer({ programs, data: files, connectionsMax, owner, told });

  createFiles(programs, template, owner);
  const first = await start(template, () => {});
  const { notes } = await applySchemaAt(socket, schema).finally(() => first.stop());
  let running: ServerProcess | null = null;

  const machine: ShelfMachine = () => {
    let isRecovering = false;
    return {
      ...gate,
      async start(modules) {
        const instance = runningInstance();
        const lockstep = new Lockstep(socket);
        await realWork(async () => {
          running?.crash();
          if (!isRecovering) copyFiles(template, data);
          running = await start(data, (line) => lockstep.hear(line));
          await lockstep.begin();
        });
        instance?.atEnd(() => {
          running?.crash();
          running = null;
        });
        let last: Promise<unknown> = Promise.resolve();
        // One event may end several connections.
        const inTurn = <T>(work: () => Promise<T>): Promise<T> =>
          realWork(() => {
            const result = last.then(work);
            last = result.catch(() => {});
            return result;
          });
        const server: InstalledServer = {
          open: (given) => inTurn(() => lockstep.open(given)),
          ask: (link, messages) => inTurn(() => lockstep.ask(link, messages)),
          close: (link) => inTurn(() => lockstep.close(link)),
        };
        const module = (await gate.start(modules)) as { readonly serve: typeof serve };
        module.serve(server, isRecovering);
        isRecovering = true;
        return module;
      },
    };
  };
  return Object.assign(machine, { notes });
}

/** @param socket the path of the server's socket */
export async function applySchemaAt(socket: string, schema: Schema): Promise<AppliedSchema> {
  const link = new Link(socket, STARTUP);
  await link.quiet();
  link.take();
  async function exchange(messages: Buffer): Promise<Buffer> {
    // The rows of a COPY wait until the server asks for them.
    for (const each of messagesOf(messages)) {
      link.send([each]);
      await link.quiet();
    }
    const answer = link.take();
    if (link.isOver && answer.length === 0)
      throw new ShelfError("schema: PostgreSQL has closed the connection");
    return answer;
  }
  const advice = "Install it for the PostgreSQL of this computer";
  return applySchema(schema, exchange, advice).finally(() => link.close());
}
