import { buildCommand, type Command } from "@stricli/core";
import { config, type Flags, flagsOf, type ServerContext, settingsOf } from "../flags.ts";
import { parsePath } from "../setting-values.ts";

const BACKUP = `Connects to a running node, and writes the values of its whole cluster to FILE,
with their expiry times. The cluster keeps serving. The file has every write
that was acknowledged before the backup began, and may have later ones.
An existing FILE is replaced only when the backup is complete.`;

const RESTORE = `Connects to a running node, and stores the values of FILE in its cluster.
Keys that were written or deleted in that cluster stay as they are, unless you
pass --overwrite. An interrupted restore can be repeated.`;

const RECOVER = `For a cluster that has permanently lost most of its disks. Stop all nodes, and
run this on the folder of one surviving node. Without --yes, the command only
reports what the folder holds and which guarantees a recovery gives up.
With --yes, the node's next start founds a new cluster with the old values.`;

const SHARED_SETTINGS = `The command also reads the node's PHYXIUS_ environment variables.
Exit codes: 0 done, 1 failed, 2 bad usage.`;

function connectionFlags(): Record<string, object> {
  const { host, port, password, tlsCert, tlsCa } = flagsOf(["host", "port", "password", "tlsCert", "tlsCa"]);
  return {
    host: { ...host, brief: "Address of any node (127.0.0.1)" },
    port: { ...port, brief: "The node's port for Redis clients (6379)" },
    password: { ...password },
    tlsCert: { ...tlsCert, brief: "Use TLS, and accept only this certificate" },
    tlsCa: { ...tlsCa, brief: "Use TLS, and accept certificates of this CA" },
    config,
  };
}

const positional = {
  kind: "tuple",
  parameters: [{ placeholder: "FILE", brief: "The snapshot file", parse: parsePath }],
} as const;

const switchFlag = (brief: string): object => ({
  kind: "boolean",
  brief,
  optional: true,
  withNegated: false,
});

const docsOf = (brief: string, text: string): { brief: string; fullDescription: string } => ({
  brief,
  fullDescription: `${text}\n\n${SHARED_SETTINGS}`,
});

export const BACKUP_ROUTES: Readonly<Record<"backup" | "restore" | "recover", Command<ServerContext>>> = {
  backup: buildCommand<Flags, [string], ServerContext>({
    docs: docsOf("Write the values of a running cluster to a file", BACKUP),
    parameters: { flags: connectionFlags() as never, positional },
    async func(flags, file) {
      const { runBackup } = await import("./remote-commands.ts");
      // Values may be sessions or personal data, so only the owner may read the file.
      this.process.umask(0o077);
      this.process.stdout.write(`${await runBackup(settingsOf(flags, this.process), file)}\n`);
    },
  }),
  restore: buildCommand<Flags & { readonly overwrite?: boolean }, [string], ServerContext>({
    docs: docsOf("Store the values of a backup in a running cluster", RESTORE),
    parameters: {
      flags: {
        overwrite: switchFlag("Also replace newer values, and undo deletes"),
        ...connectionFlags(),
      } as never,
      positional,
    },
    async func({ overwrite = false, ...flags }, file) {
      const { runRestore } = await import("./remote-commands.ts");
      const mode = overwrite ? "overwrite" : "keep-newer";
      this.process.stdout.write(`${await runRestore(settingsOf(flags, this.process), file, mode)}\n`);
    },
  }),
  recover: buildCommand<Flags & { readonly yes?: boolean }, [], ServerContext>({
    docs: docsOf("Start a new cluster from one surviving node's data", RECOVER),
    parameters: {
      flags: {
        journal: { ...flagsOf(["journal"])["journal"], brief: "Folder of the surviving node" },
        yes: switchFlag("Accept the data loss, and change the folder"),
        config,
      } as never,
    },
    async func({ yes = false, ...flags }) {
      const { runRecover } = await import("./recover-command.ts");
      const print = (text: string): void => void this.process.stdout.write(`${text}\n`);
      await runRecover(settingsOf(flags, this.process), { isConfirmed: yes, print });
    },
  }),
};
