// The bug: a second booking can pass the check while the first is being written.
import { existsSync } from "node:fs";
import { appendFile } from "node:fs/promises";
import { createServer } from "node:http";

export const server = createServer((_request, response) => {
  if (existsSync("seat.txt")) response.writeHead(409).end();
  else void appendFile("seat.txt", "booked\n").then(() => response.writeHead(201).end());
}).listen(process.env.PORT ?? 0, "127.0.0.1");
