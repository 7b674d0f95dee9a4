import { spawn } from "node:child_process";
import { resolve } from "node:path";

/**
 * The commands that open a file with its default application on each platform. None of them involves a shell.
 */
const OPENERS: Readonly<Partial<Record<NodeJS.Platform, readonly string[]>>> = {
  darwin: ["open"],
  win32: ["explorer.exe"],
  // `wslview` is for Windows Subsystem for Linux.
  linux: ["xdg-open", "wslview"],
};

/**
 * How long to wait for the open command to fail. One that is still running has found a browser, and may run
 * as long as that does.
 */
const LAUNCH_WAIT_MS = 2000;

/** Opens a file in the default browser. Returns false if no browser could be started. */
export async function openInBrowser(
  file: string,
  { platform, env }: Pick<NodeJS.Process, "platform" | "env">,
): Promise<boolean> {
  // Without a graphical display, `xdg-open` might start a text-mode browser in this terminal.
  const hasScreen = platform !== "linux" || SCREENS.some((name) => (env[name] ?? "") !== "");
  if (!hasScreen) return false;
  for (const opener of OPENERS[platform] ?? []) {
    if (await opens(opener, resolve(file), platform === "win32")) return true;
  }
  return false;
}

const SCREENS = ["DISPLAY", "WAYLAND_DISPLAY", "WSL_DISTRO_NAME"];

/** @param isSilent whether to ignore the command's exit code, which is meaningless for `explorer.exe` */
function opens(opener: string, file: string, isSilent: boolean): Promise<boolean> {
  return new Promise((done) => {
    const child = spawn(opener, [file], { detached: true, stdio: "ignore" });
    const timer = setTimeout(() => done(true), LAUNCH_WAIT_MS);
    const end = (hasOpened: boolean): void => {
      clearTimeout(timer);
      done(hasOpened);
    };
    child.on("error", () => end(false));
    child.on("exit", (code) => end(isSilent || code === 0));
    child.unref();
  });
}
