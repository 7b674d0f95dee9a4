// oxlint-disable typescript/consistent-type-imports, typescript/no-extraneous-class -- decorators need both
import { Body, Controller, Get, Injectable, Module, Param, Post, ValidationPipe } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { Id, Order } from "./order";

@Injectable()
class Store {
  readonly orders = new Map<Id, Order>();
}

@Controller("orders")
class Orders {
  constructor(private readonly store: Store) {}

  @Post()
  add(@Body() order: Order) {
    this.store.orders.set(order.id, order);
  }

  @Get(":id")
  find(@Param("id") id: Id) {
    return this.store.orders.get(id);
  }
}

@Module({ controllers: [Orders], providers: [Store] })
class Shop {}

void NestFactory.create(Shop).then((app) =>
  app
    .useGlobalPipes(
      new ValidationPipe({ transform: true, transformOptions: { enableImplicitConversion: true } }),
    )
    .listen(process.env.PORT, process.env.HOST),
);
