import "reflect-metadata";
import { Body, Controller, Get, HttpException, Module, Param, ParseIntPipe, Post } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { DataSource, LessThan, MoreThan } from "typeorm";
import { z } from "zod";
import { FIXED, HOST, PORT } from "../../shared/settings.mjs";
import { untilUp } from "../../shared/until-up.mjs";
import { Booking, Host } from "./entities.js";

const NewHost = z.object({ name: z.string().min(1).max(100) });
const NewBooking = z.object({ attendeeEmail: z.email(), startsAt: z.iso.datetime() });
const options = { url: process.env.DATABASE_URL, entities: [Host, Booking], connectTimeoutMS: 5000 };
const db: DataSource = await untilUp(() =>
  new DataSource({ type: "postgres", synchronize: true, ...options }).initialize(),
);

function parse<T>(schema: z.ZodType<T>, body: unknown): T {
  const result = schema.safeParse(body);
  if (!result.success) throw new HttpException({ issues: result.error.issues }, 400);
  return result.data;
}

@Controller()
class BookingsController {
  @Post("hosts")
  createHost(@Body() body: unknown) {
    return db.manager.save(db.manager.create(Host, parse(NewHost, body)));
  }

  @Get("hosts/:id/bookings")
  list(@Param("id", ParseIntPipe) hostId: number) {
    return db.manager.find(Booking, { where: { hostId, status: "accepted" }, order: { startsAt: "ASC" } });
  }

  @Post("hosts/:id/bookings")
  book(@Param("id", ParseIntPipe) hostId: number, @Body() body: unknown) {
    const input = parse(NewBooking, body);
    return db.transaction(async (manager) => {
      const lock = FIXED ? ({ mode: "pessimistic_write" } as const) : undefined;
      const host = await manager.findOne(Host, { where: { id: hostId }, lock });
      if (!host) throw new HttpException("no such host", 404);
      const startsAt = new Date(input.startsAt);
      const endsAt = new Date(startsAt.getTime() + host.slotMinutes * 60_000);
      const clash = { hostId, status: "accepted", startsAt: LessThan(endsAt), endsAt: MoreThan(startsAt) };
      if (await manager.existsBy(Booking, clash)) throw new HttpException("this slot is taken", 409);
      return manager.save(manager.create(Booking, { ...input, hostId, startsAt, endsAt }));
    });
  }

  @Post("bookings/:id/cancel")
  async cancel(@Param("id", ParseIntPipe) id: number) {
    const result = await db.manager.update(Booking, { id, status: "accepted" }, { status: "cancelled" });
    if (!result.affected) throw new HttpException("no such booking", 404);
    return { id, status: "cancelled" };
  }
}

// oxlint-disable typescript/no-extraneous-class -- a module of NestJS is an empty class
@Module({ controllers: [BookingsController] })
class AppModule {}

const app = await NestFactory.create(AppModule, { logger: ["error"] });
await app.enableShutdownHooks().listen(PORT, HOST);
