import { DataSource, EntitySchema, MigrationExecutor } from "typeorm";
import { FIXED } from "../shared/settings.mjs";
import { untilUp } from "../shared/until-up.mjs";

const id = { type: "int", primary: true, generated: true };
const Station = new EntitySchema({
  name: "stations",
  columns: { id, name: { type: "text" }, city: { type: "text" }, status: { type: "text" } },
});
const Connector = new EntitySchema({
  name: "connectors",
  columns: {
    id,
    stationId: { type: "int", name: "station_id" },
    plug: { type: "text" },
    powerKw: { type: "int", name: "power_kw" },
  },
});

class CreateStations1735689600000 {
  async up(runner) {
    await runner.query("create type station_status as enum ('planned', 'online', 'offline')");
    await runner.query(`create table stations (
      id serial primary key, name text not null, city text not null, status station_status not null)`);
  }
}

class CreateConnectors1738368000000 {
  async up(runner) {
    await runner.query(`create table connectors (
      id serial primary key, station_id int not null references stations on delete cascade,
      plug text not null, power_kw int not null)`);
    await runner.query("create index on connectors (station_id)");
  }
}

const db = await untilUp(() =>
  new DataSource({
    type: "postgres",
    url: process.env.DATABASE_URL,
    connectTimeoutMS: 5000,
    entities: [Station, Connector],
    migrations: [CreateStations1735689600000, CreateConnectors1738368000000],
  }).initialize(),
);

export const stations = db.getRepository(Station);
export const connectors = db.getRepository(Connector);

export function migrate() {
  return db.transaction(async ({ queryRunner }) => {
    if (FIXED) await queryRunner.query("select pg_advisory_xact_lock(hashtext('migrations'))");
    await new MigrationExecutor(db, queryRunner).executePendingMigrations();
  });
}
