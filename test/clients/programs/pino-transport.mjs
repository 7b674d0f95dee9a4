import { pino } from "pino";

const log = pino({ base: null, timestamp: false, transport: { target: "pino/file" } });
log.info("first");
setTimeout(() => {
  log.fatal("last");
  process.exit();
}, 100);
