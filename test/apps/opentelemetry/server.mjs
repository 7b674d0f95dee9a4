import { trace } from "@opentelemetry/api";
import express from "express";

express()
  .get("/spans/:id", (_request, response) => {
    const span = trace.getActiveSpan();
    response.send(`${span?.spanContext().traceId} ${span?.name}`);
  })
  .listen(process.env.PORT, process.env.HOST);
