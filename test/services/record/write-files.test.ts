import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { ServiceRecording } from "../../../sim/services/record/recording.ts";
import { writeFiles } from "../../../sim/services/record/write-files.ts";
import { projectOf } from "../../support/user-project.ts";

const recordingOf = (args: string[], copies: ServiceRecording["copies"] = []): ServiceRecording => ({
  version: 1,
  command: [],
  startsAtMs: 0,
  programs: [
    {
      entry: "./server.js",
      args,
      cwd: ".",
      nodeOptions: "",
      variables: {},
      ports: [80],
      peers: [],
      commands: {},
    },
  ],
  port: 80,
  copies,
  files: {},
  code: [],
  requests: [],
  calls: [],
  notes: [],
});

test("a missing secret argument gets an empty entry in the env file, and a note", async () => {
  const root = projectOf({ "server.js": "" });
  await writeFiles(root, "shop.sim.ts", recordingOf(["--password=tulip-orbit-4471"]), {});
  expect(readFileSync(join(root, "shop.sim.ts"), "utf8")).toContain("args: [secretAnswers.SHOP_ARGUMENT_1]");
  rmSync(join(root, ".cache-sim"), { recursive: true });
  const { notes } = await writeFiles(root, "shop.sim.ts", recordingOf([]), {});
  expect(readFileSync(join(root, ".cache-sim/shop.env"), "utf8")).toBe("SHOP_ARGUMENT_1=''\n");
  expect(notes).toEqual([expect.stringContaining("SHOP_ARGUMENT_1")]);
});

test("the record command warns about a host name that looks as if it contains a secret key", async () => {
  const copies = ["k3jx9qp2lmz8.db.example", "reports.example"].map((host) => ({
    peer: { protocol: "postgres", host, port: 5432, isTls: false } as const,
    file: "postgres.sql",
  }));
  const { notes } = await writeFiles(
    projectOf({ "server.js": "" }),
    "shop.sim.ts",
    recordingOf([], copies),
    {},
  );
  expect(notes.filter((note) => note.includes(".example"))).toEqual([
    expect.stringMatching(/may contain a key.*: k3jx9qp2lmz8\.db\.example:5432$/),
  ]);
});

test("re-recording preserves a system file's BOM and CRLF line endings", async () => {
  const saved = (text: string): string => `\uFEFF${text.replaceAll("\n", "\r\n")}`;
  async function afterSecondRecording(save: typeof saved): Promise<string> {
    const root = projectOf({ "server.js": "" });
    const path = join(root, "shop.sim.ts");
    await writeFiles(root, "shop.sim.ts", recordingOf([]), {});
    writeFileSync(path, save(readFileSync(path, "utf8")));
    await writeFiles(root, "shop.sim.ts", { ...recordingOf([]), port: 8080 }, {});
    return readFileSync(path, "utf8");
  }
  const plain = await afterSecondRecording((text) => text);
  expect(plain).toContain("port: 8080");
  expect(await afterSecondRecording(saved)).toBe(saved(plain));
});
