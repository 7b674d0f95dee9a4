/** `FIXED=1` runs a service without its bug. */
export const FIXED = process.env.FIXED === "1";
export const PORT = Number(process.env.PORT ?? 3000);
export const HOST = process.env.HOST ?? "127.0.0.1";
