// A stand-in for Podman that runs containers with bubblewrap, under Podman's default capabilities and seccomp
// profile. It knows only the flags that `--container` passes. ENGINE_FOLDER has its state; all images share
// one root, in which each step runs once.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, chmodSync, existsSync, mkdirSync, openSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";

const folder = process.env.ENGINE_FOLDER;
const root = join(folder, "root");
/** A line for each step that has run, and for each tag. */
const built = join(folder, "built");

const BASE_IMAGE = `docker.io/library/node:${process.versions.node}-bookworm`;
const CAPABILITIES =
  "CHOWN DAC_OVERRIDE FOWNER FSETID KILL NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT".split(
    " ",
  );
const BASE_ENV = {
  PATH: "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
  HOME: "/root",
  NODE_EXTRA_CA_CERTS: "/etc/certificates-of-host.crt",
};
const [SECCOMP_FD, INFO_FD] = [3, 4];

const COMMANDS = { info, image, build, run };
const [name, ...words] = process.argv.slice(2);
process.exitCode = await COMMANDS[name](words);

function info() {
  console.log(JSON.stringify({ host: { arch: "amd64", security: { rootless: false } } }));
  return 0;
}

function image([, tag]) {
  return isBuilt(tag) ? 0 : 125;
}

async function build(args) {
  const { values, positionals } = parseArgs({
    args,
    options: { tag: { type: "string" } },
    allowPositionals: true,
  });
  const dockerfile = readFileSync(join(positionals[0], "Dockerfile"), "utf8").replaceAll("\\\n", "");
  const env = {};
  for (const line of dockerfile.split("\n").filter((each) => /^[^#]/.test(each))) {
    const [, instruction, rest] = /^(\w+) (.*)/.exec(line);
    if (instruction === "ARG" || instruction === "ENV") {
      Object.assign(env, variablesOf(rest.split(" ")));
    } else if (instruction !== "RUN") {
      if (line !== `FROM ${BASE_IMAGE}`) throw new Error(`the stand-in cannot do this: ${line}`);
    } else if (!isBuilt(line)) {
      console.log(line);
      const command = rest.startsWith("[") ? JSON.parse(rest) : ["/bin/sh", "-c", rest];
      const code = await contain(["--bind", root, "/"], env, command);
      if (code !== 0) return code;
      appendFileSync(built, `${line}\n`);
    }
  }
  appendFileSync(built, `${values.tag}\n`);
  return 0;
}

function run(args) {
  const [toggle, text, texts] = [{ type: "boolean" }, { type: "string" }, { type: "string", multiple: true }];
  const toggles = { rm: toggle, init: toggle, interactive: toggle, tty: toggle };
  const settings = { pull: text, user: text, workdir: text, network: text, "security-opt": text };
  const options = { ...toggles, ...settings, mount: texts, env: texts };
  const imageAt = args.findIndex((word) => !word.startsWith("--"));
  const { values } = parseArgs({ args: args.slice(0, imageAt), options });
  if (!isBuilt(args[imageAt])) return 125;
  const flags = [
    ["--ro-bind", root, "/"],
    ["--perms", "1777", "--tmpfs", "/tmp"],
    ...values.mount.map(mountFlags),
    ["--chdir", values.workdir],
    values.network === "none" ? ["--unshare-net"] : [],
  ];
  const [uid, gid] = values.user.split(":");
  const asUser = ["setpriv", `--reuid=${uid}`, `--regid=${gid}`, "--clear-groups"];
  const command = args.slice(imageAt + 1);
  const line = command.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(" ");
  const inTerminal = [
    "env",
    "TERM=xterm",
    "script",
    "--quiet",
    "--return",
    "--command",
    `exec ${line}`,
    "/dev/null",
  ];
  return contain(flags.flat(), variablesOf(values.env), [...asUser, ...(values.tty ? inTerminal : command)]);
}

/** A new volume gets the mode of the image's folder that it covers. */
function mountFlags(mount) {
  const { type, source, target } = Object.fromEntries(mount.split(",").map((field) => field.split("=")));
  // Otherwise only root could enter the folders above it.
  if (type === "bind") return ["--dir", target, "--bind", source, target];
  const volume = join(folder, "volumes", source);
  if (!existsSync(volume)) {
    mkdirSync(volume, { recursive: true });
    chmodSync(volume, statSync(join(root, target)).mode);
  }
  return ["--bind", volume, target];
}

/** A name alone takes its value from our environment. */
function variablesOf(list) {
  const pairs = list.map((each) => /^(\w+)=(.*)/s.exec(each)?.slice(1) ?? [each, process.env[each]]);
  return Object.fromEntries(pairs);
}

function isBuilt(line) {
  return existsSync(built) && readFileSync(built, "utf8").split("\n").includes(line);
}

/** Passes signals on to the container's first process. @returns its exit code */
async function contain(mounts, env, command) {
  const flags = [
    ["--unshare-pid", "--unshare-ipc", "--unshare-uts", "--as-pid-1", "--die-with-parent"],
    ["--proc", "/proc", "--dev", "/dev"],
    ["--perms", "1777", "--size", String(64 * 2 ** 20), "--tmpfs", "/dev/shm"],
    ["--ro-bind", "/usr/bin/catatonit", "/dev/init"],
    ["--cap-drop", "ALL", ...CAPABILITIES.flatMap((each) => ["--cap-add", `CAP_${each}`])],
    ["--seccomp", String(SECCOMP_FD), "--info-fd", String(INFO_FD)],
  ];
  const child = spawn("bwrap", [...mounts, ...flags.flat(), "/dev/init", "--", ...command], {
    env: { ...BASE_ENV, ...env },
    stdio: ["inherit", "inherit", "inherit", openSync(join(folder, "seccomp.bpf")), "pipe"],
  });
  child.stdio[INFO_FD].once("data", (data) => {
    const pid = Number(/"child-pid": (\d+)/.exec(String(data))[1]);
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => process.kill(pid, signal));
  });
  const [code] = await once(child, "exit");
  return code ?? 125;
}
