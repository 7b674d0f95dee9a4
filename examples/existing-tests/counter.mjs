// A service with a bug: nobody removes the lock file of a process that has died.
import { open, rm } from "node:fs/promises";
import { createServer } from "node:http";

async function increment() {
  const lock = await open("count.lock", "wx");
  const file = await open("count", "a");
  try {
    await file.write(".");
    await file.sync();
    return (await file.stat()).size;
  } finally {
    await Promise.all([file.close(), lock.close(), rm("count.lock")]);
  }
}

createServer((_request, response) => {
  increment().then(
    (count) => response.end(String(count)),
    () => response.writeHead(503).end(),
  );
}).listen(process.env.PORT);
