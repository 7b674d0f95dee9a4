/**
 * What an addon can do besides computing, judged by the functions of the system that it links to. Their names are C strings in
 * ELF and Mach-O files alike. This is no sandbox: it misses raw system calls, and calls made by the addon's own libraries.
 */
import { readFileSync } from "node:fs";

/** Databases, network clients, watchers and the like. */
const INPUT_OUTPUT =
  `fsync fdatasync getaddrinfo setsockopt inotify_add_watch FSEventStreamCreate forkpty execvp posix_spawn
  uv_poll_start uv_timer_start uv_tcp_init uv_udp_init uv_spawn`.split(/\s+/);
const RANDOMNESS = ["getrandom", "getentropy", "arc4random_buf", "RAND_bytes", "uv_random", "/dev/urandom"];

/** The first name of each kind that it has. */
export interface AddonImports {
  readonly inputOutput: string | undefined;
  readonly randomness: string | undefined;
}

export function importsOf(file: string): AddonImports {
  const bytes = readFileSync(file);
  const has = (name: string): boolean => bytes.includes(`\0${name}\0`) || bytes.includes(`\0_${name}\0`);
  return { inputOutput: INPUT_OUTPUT.find(has), randomness: RANDOMNESS.find(has) };
}
