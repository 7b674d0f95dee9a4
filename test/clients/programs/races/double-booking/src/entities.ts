import { Column, CreateDateColumn, Entity, PrimaryGeneratedColumn } from "typeorm";

@Entity("hosts")
export class Host {
  @PrimaryGeneratedColumn() id!: number;
  @Column("text") name!: string;
  @Column("int", { default: 30 }) slotMinutes!: number;
}

@Entity("bookings")
export class Booking {
  @PrimaryGeneratedColumn() id!: number;
  @Column("int") hostId!: number;
  @Column("text") attendeeEmail!: string;
  @Column("timestamptz") startsAt!: Date;
  @Column("timestamptz") endsAt!: Date;
  @Column("text", { default: "accepted" }) status!: string;
  @CreateDateColumn() createdAt!: Date;
}
