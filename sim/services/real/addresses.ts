/** Whether the host name or address refers to the local machine. */
export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || host === "0.0.0.0" || host.startsWith("127.");
}

export function systemError(code: string, call: string, host: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`${call} ${code} ${host}`), { code, syscall: call });
}
