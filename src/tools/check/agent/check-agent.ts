// The program in the client pods of `ordinal check`. Its last arguments are the name of a driver
// and the IP address of its pod. It keeps writing while nobody is connected to it.
import { createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { DriverName } from '../../catalog/plan/workload-names.ts';
import { AGENT_PORT, type AnswerLine, type RequestLine } from '../plan/workloads/agent-messages.ts';
import { agentCalls, type AgentCallHandlers } from './agent-calls.ts';
import { loadDriver } from './load-driver.ts';
import { describeError } from './sessions.ts';

function serve(calls: AgentCallHandlers, socket: Socket): void {
  const answer = async (line: string) => {
    const { number, name, request } = JSON.parse(line) as RequestLine;
    const reply: AnswerLine = await calls[name](request as never).then(
      (result) => ({ number, answer: result }),
      (error: unknown) => ({ number, error: describeError(error) }),
    );
    socket.write(`${JSON.stringify(reply)}\n`);
  };
  createInterface({ input: socket.setNoDelay() })
    .on('line', (line) => void answer(line).catch(() => socket.destroy()))
    .on('error', () => socket.destroy());
}

async function main([driver, podIp = '']: readonly string[]): Promise<void> {
  const calls = agentCalls(await loadDriver(driver as DriverName));
  // Pods that run as plain processes share one network, in which each has a loopback address.
  const host = podIp.startsWith('127.') ? podIp : '127.0.0.1';
  createServer((socket) => serve(calls, socket)).listen(AGENT_PORT, host, () => {
    // Client libraries throw from their own callbacks when a server dies. Such errors are only
    // logged, because the affected write times out anyway.
    process.on('uncaughtException', (error) => process.stderr.write(`${describeError(error)}\n`));
  });
}

void main(process.argv.slice(-2));
