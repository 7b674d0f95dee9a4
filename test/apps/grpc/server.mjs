import { Server, ServerCredentials } from "@grpc/grpc-js";
import { Numbers } from "./numbers.mjs";

const server = new Server();
server.addService(Numbers.service, {
  square: ({ request }, answer) => answer(null, { value: request.value ** 2 }),
  runningSum(call) {
    let sum = 0;
    call.on("data", ({ value, padding }) => call.write({ value: (sum += value), padding }));
    call.on("end", () => call.end());
  },
  hang() {},
});
server.bindAsync(`${process.env.HOST}:50051`, ServerCredentials.createInsecure(), (error) => {
  if (error) throw error;
});
process.on("SIGTERM", () => server.tryShutdown(() => process.exit()));
