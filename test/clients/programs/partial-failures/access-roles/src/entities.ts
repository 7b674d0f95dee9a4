import { Column, Entity, PrimaryColumn, PrimaryGeneratedColumn } from "typeorm";

@Entity("roles")
export class Role {
  @PrimaryGeneratedColumn() id!: number;
  @Column("text") name!: string;
  @Column("text") description!: string;
}

@Entity("grants")
export class Grant {
  @PrimaryColumn("int", { name: "role_id" }) roleId!: number;
  @PrimaryColumn("text") permission!: string;
}

@Entity("members")
export class Member {
  @PrimaryGeneratedColumn() id!: number;
  @Column("int", { name: "role_id" }) roleId!: number;
  @Column("text") email!: string;
}
