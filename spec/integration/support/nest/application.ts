// The specs are compiled without Nest's syntax for decorators, so these functions call them.
import { Catch, Controller, type Provider, type Type } from '@nestjs/common';
import { APP_FILTER } from '@nestjs/core';
import { Ctx, Payload, type KafkaContext } from '@nestjs/microservices';

export class Root {
  readonly isModule = true;
}

/** A controller with one handler. */
export function controller(
  pattern: MethodDecorator,
  work: (payload: unknown, context: KafkaContext) => unknown,
): Type {
  class Handlers {
    handle(context: KafkaContext, payload: unknown): unknown {
      return work(payload, context);
    }
  }
  Ctx()(Handlers.prototype, 'handle', 0);
  Payload()(Handlers.prototype, 'handle', 1);
  pattern(Handlers.prototype, 'handle', Object.getOwnPropertyDescriptor(Handlers.prototype, 'handle') ?? {});
  Controller()(Handlers);
  return Handlers;
}

export function globalFilter(type: Type<Error>, handle: (error: Error) => unknown): Provider {
  class Filter {
    readonly catch = handle;
  }
  Catch(type)(Filter);
  return { provide: APP_FILTER, useClass: Filter };
}
