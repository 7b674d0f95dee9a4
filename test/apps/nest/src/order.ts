import { IsEnum, IsInt, IsString } from "class-validator";

enum Size {
  Small = "small",
  Large = "large",
}

export type Id = string;

export class Order {
  @IsString() id: Id;
  @IsEnum(Size) size: Size;
  @IsInt() count: number;
}
