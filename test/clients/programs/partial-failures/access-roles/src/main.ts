import "reflect-metadata";
import {
  Body,
  Controller,
  Delete,
  Get,
  HttpCode,
  HttpException,
  Module,
  Param,
  ParseIntPipe,
  Post,
  Put,
} from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { DataSource, type EntityManager } from "typeorm";
import { z } from "zod";
import { FIXED, HOST, PORT } from "../../shared/settings.mjs";
import { untilUp } from "../../shared/until-up.mjs";
import { Grant, Member, Role } from "./entities.js";

const Permission = z.enum(["reports:read", "reports:write", "billing:read", "billing:write", "users:manage"]);
const RoleInput = z.object({
  name: z.string().min(1).max(100),
  description: z.string().max(500).default(""),
  permissions: z.array(Permission).min(1),
});
const NewMember = z.object({ email: z.email() });
const options = { url: process.env.DATABASE_URL, entities: [Role, Grant, Member], connectTimeoutMS: 5000 };
const db: DataSource = await untilUp(() => new DataSource({ type: "postgres", ...options }).initialize());

function parse<T>(schema: z.ZodType<T>, body: unknown): T {
  const result = schema.safeParse(body);
  if (!result.success) throw new HttpException({ issues: result.error.issues }, 400);
  return result.data;
}

async function grant(manager: EntityManager, roleId: number, permissions: string[]): Promise<string[]> {
  const distinct = [...new Set(permissions)].sort();
  await manager.insert(
    Grant,
    distinct.map((permission) => ({ roleId, permission })),
  );
  return distinct;
}

@Controller("roles")
class RolesController {
  @Post()
  create(@Body() body: unknown) {
    const { permissions, ...fields } = parse(RoleInput, body);
    return db.transaction(async (manager) => {
      const { id } = await manager.save(Role, { ...fields });
      return { id, ...fields, permissions: await grant(manager, id, permissions) };
    });
  }

  @Get()
  list() {
    return db.manager.find(Role, { order: { id: "ASC" } });
  }

  @Get(":id")
  show(@Param("id", ParseIntPipe) id: number) {
    return db.transaction("REPEATABLE READ", async (manager) => {
      const role = await manager.findOneBy(Role, { id });
      if (!role) throw new HttpException("no such role", 404);
      const grants = await manager.find(Grant, { where: { roleId: id }, order: { permission: "ASC" } });
      return {
        id,
        name: role.name,
        description: role.description,
        permissions: grants.map(({ permission }) => permission),
      };
    });
  }

  @Put(":id")
  update(@Param("id", ParseIntPipe) id: number, @Body() body: unknown) {
    const { permissions, ...fields } = parse(RoleInput, body);
    async function replace(manager: EntityManager) {
      const { affected } = await manager.update(Role, { id }, fields);
      if (!affected) throw new HttpException("no such role", 404);
      await manager.delete(Grant, { roleId: id });
      return { id, ...fields, permissions: await grant(manager, id, permissions) };
    }
    return FIXED ? db.transaction(replace) : replace(db.manager);
  }

  @Delete(":id")
  @HttpCode(204)
  async remove(@Param("id", ParseIntPipe) id: number) {
    const { affected } = await db.manager.delete(Role, { id });
    if (!affected) throw new HttpException("no such role", 404);
  }

  @Post(":id/members")
  addMember(@Param("id", ParseIntPipe) roleId: number, @Body() body: unknown) {
    const { email } = parse(NewMember, body);
    return db.transaction(async (manager) => {
      const role = await manager.findOne(Role, { where: { id: roleId }, lock: { mode: "pessimistic_read" } });
      if (!role) throw new HttpException("no such role", 404);
      return manager.save(Member, { roleId, email });
    });
  }

  @Get(":id/members")
  members(@Param("id", ParseIntPipe) roleId: number) {
    return db.manager.find(Member, { where: { roleId }, order: { id: "ASC" } });
  }
}

// oxlint-disable typescript/no-extraneous-class -- a module of NestJS is an empty class
@Module({ controllers: [RolesController] })
class AppModule {}

const app = await NestFactory.create(AppModule, { logger: ["error"] });
await app.enableShutdownHooks().listen(PORT, HOST);
