import pino from "pino";

const transport = pino.transport({ target: "pino/file" });
const log = pino({ base: null, timestamp: false }, transport);
log.info("first");
setTimeout(() => {
  log.fatal("last");
  const begun = Date.now();
  transport.end();
  // It blocks until the thread has synced and closed its file.
  process.exit(Date.now() - begun < 1000 ? 0 : 1);
}, 100);
