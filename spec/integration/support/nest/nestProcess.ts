// Runs the guide's Nest program. The value of a message says what its handler does, and stdout says what happened.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';

import { Logger } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { EventPattern, Transport } from '@nestjs/microservices';
import { EMPTY, of, throwError } from 'rxjs';

import { ConnectorTransport } from '../../../../examples/nestTransport';
import { ZookeeperConsumerConnector, type ConnectorSettings } from '../../../../lib';
import { run } from '../../../support/pageCode';
import { controller, globalFilter, Root } from './application';

export interface NestJob {
  readonly code: string;
  readonly settings: ConnectorSettings;
  readonly flaw?: 'a regex pattern' | 'a provider that hangs' | 'a slow start';
}

const { code, settings, flaw } = JSON.parse(process.argv[2] ?? '') as NestJob;
const never = new Promise(() => undefined);

// As under PM2, neither an unhandled rejection nor a lack of work ends the process.
process.on('unhandledRejection', console.error);
process.stdin.on('end', () => process.exit(2)).resume();
Logger.overrideLogger(false);

async function outlastSignal(): Promise<void> {
  console.log('waiting');
  await once(process, 'SIGTERM');
  await sleep(100); // gives the providers a chance to close too early
}

async function work(payload: unknown): Promise<unknown> {
  if (payload === 'invalid') throw new RangeError('out of range');
  if (payload === 'throws') throw new Error('sold out');
  if (payload === 'emits an error') return throwError(() => new Error('not in stock'));
  if (payload === 'slow' || payload === 'hangs') await outlastSignal();
  if (payload === 'hangs') await never;
  console.log(`stored ${String(payload)}`);
  return undefined;
}

class Database {
  async onModuleInit(): Promise<void> {
    if (flaw !== 'a slow start') return;
    await outlastSignal();
    console.log('the database is open');
  }

  async onModuleDestroy(): Promise<void> {
    console.log('the database closes');
    if (flaw === 'a provider that hangs') await never;
  }
}

const AppModule = {
  module: Root,
  controllers: [
    controller(EventPattern('orders', Transport.KAFKA), work),
    controller(EventPattern(flaw === 'a regex pattern' ? /^orders/i : 'orders'), () => EMPTY),
    controller(EventPattern('orders', Transport.TCP), () => console.log('the wrong transport')),
  ],
  providers: [
    Database,
    globalFilter(RangeError, ({ message }) => {
      console.log(`filtered: ${message}`);
      return of(null);
    }),
  ],
};
void run(code, { ZookeeperConsumerConnector, ConnectorTransport, NestFactory, AppModule, settings });
