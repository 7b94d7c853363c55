import { spawn } from 'node:child_process';

import { cpuMs } from '../spec/support/cpuMs';
import type { Cell } from './cells';
import type { Client } from './clientTable';
import type { ClientReport, Job } from './clients/job';
import { javaCommand, nodeCommand, type Command } from './commands';
import { faultOf, type Contents, type Run } from './figures';
import { writeLiveTraffic } from './liveTraffic';
import { machineCpuMs, processCpuMs } from './machine';
import { GO_CLIENT, NODE_24 } from './peers';

/** The timeout for one run. A client that takes longer is assumed to have stopped reading. */
const LIMIT_MS = 240_000;

export interface RunSettings {
  readonly cell: Cell;
  readonly client: Client;
  readonly job: Job;
  readonly loaded: Contents;
  /** The process id of the JVM that runs ZooKeeper and the broker. */
  readonly brokerPid: number;
  readonly javaClasspath: string;
}

/** Runs a client once in a separate process. */
export async function runClient(settings: RunSettings): Promise<Run> {
  const ended = new AbortController();
  try {
    return await figuresOf(settings, ended.signal);
  } catch (error) {
    return { red: error instanceof Error ? error.message : String(error) };
  } finally {
    // Kill the client process. If the producer of live traffic has failed, the client is still waiting for messages.
    ended.abort();
  }
}

async function figuresOf(settings: RunSettings, signal: AbortSignal): Promise<Run> {
  const { cell, brokerPid, job, loaded } = settings;
  const startedMs = performance.now();
  const [machineMs, brokerMs] = [machineCpuMs() - cpuMs(), await processCpuMs(brokerPid)];
  let isStarting = true;
  const started = (): void => void (isStarting = false);
  const reporting = reportOf(commandOf(settings), signal, started);
  void reporting.then(started, started);
  const live = await writeLiveTraffic(cell, job, brokerPid, () => isStarting);
  const report = await reporting;
  const tookMs = performance.now() - startedMs;
  const brokerCpuMs = (await processCpuMs(brokerPid)) - brokerMs;
  const otherMs = machineCpuMs() - cpuMs() - machineMs - brokerCpuMs - report.cpuMs;
  const fault = faultOf(report, live ?? loaded);
  if (fault !== null) return { red: fault };
  const perMessage = (ms: number): number => (ms * 1000) / job.messages;
  return {
    tookMs: report.tookMs,
    messagesPerSecond: (job.messages / report.tookMs) * 1000,
    steadyCpuMicros: perMessage(report.steadyCpuMs),
    cpuMicros: perMessage(report.cpuMs),
    maxRssBytes: report.maxRssBytes,
    brokerCpuMicros: perMessage(live?.brokerCpuMs ?? brokerCpuMs),
    otherCores: Math.max(0, otherMs / tookMs),
    eventLoop: report.eventLoop,
    latencyMs: report.latencyMs,
  };
}

function commandOf({ client, job, javaClasspath }: RunSettings): Command {
  const { zookeeper, broker, topic, group, messages, streams = 1, steps, idleMs } = job;
  const args = [`${broker.host}:${broker.port}`, topic, group, String(messages)];
  switch (client.program) {
    case 'java':
      return javaCommand(javaClasspath, 'ConsumerClient', args);
    case 'scala':
      return javaCommand(javaClasspath, 'ScalaClient', [zookeeper, topic, group, messages, streams, steps]);
    case 'go':
      if (idleMs !== undefined) return [GO_CLIENT, [...args, `seek-after-${idleMs}`]];
      return [GO_CLIENT, [...args, job.isLive ? 'live' : 'backlog']];
    default:
      return nodeCommand(client.program, job, client.isOnNode24 ? NODE_24 : process.execPath, client.folder);
  }
}

/** Runs a client to its end, and parses the last line of its output. */
async function reportOf(command: Command, ended: AbortSignal, onOutput: () => void): Promise<ClientReport> {
  const last = await lastLineOf(command, ended, onOutput);
  if (!last.startsWith('{')) throw new Error('ended without a report');
  return JSON.parse(last) as ClientReport;
}

/** Runs a command to its end, and returns the last line of its output. Rejects if the command fails or hangs. */
export async function lastLineOf(
  [command, args]: Command,
  ended?: AbortSignal,
  onOutput: () => void = () => undefined,
): Promise<string> {
  const child = spawn(command, args, {
    stdio: ['ignore', 'pipe', 'pipe'],
    signal: ended,
    timeout: LIMIT_MS,
    killSignal: 'SIGKILL',
  });
  const end = (): void => void child.kill('SIGKILL');
  process.once('exit', end);
  let [output, errors] = ['', ''];
  child.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
  child.stdout.once('data', onOutput);
  child.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text));
  try {
    const how = await new Promise<string>((resolve, reject) => {
      child.on('error', reject);
      child.on('close', (code, signal) => resolve(signal ?? `exit code ${String(code)}`));
    });
    if (how === 'exit code 0') return output.trim().split('\n').at(-1) ?? '';
    if (how === 'SIGKILL') throw new Error(`not finished after ${LIMIT_MS / 1000} s`);
    throw new Error(`${how}: ${firstLine(errors)}`);
  } finally {
    process.off('exit', end);
  }
}

/** Returns the first line of stderr that mentions an error or exception, skipping any log warnings before it. */
function firstLine(errors: string): string {
  const lines = errors.split('\n').filter((line) => line.trim() !== '');
  return lines.find((line) => /error|exception/i.test(line)) ?? lines[0] ?? 'no error message';
}
