import autoload from "@fastify/autoload";
import fastify from "fastify";

const app = fastify({ logger: true });
app.register(autoload, { dir: `${import.meta.dirname}/plugins`, encapsulate: false });
app.register(autoload, { dir: `${import.meta.dirname}/routes` });
await app.listen({ port: process.env.PORT, host: process.env.HOST });
