// One running agent: its pod, the calls to it, and the writes that it has made.
import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';
import type { Pod } from '../../../core/api/generated/types.ts';
import { systemClock } from '../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import { connectToPod } from '../../../core/client/connect-to-pod.ts';
import { poll } from '../../../core/client/poll.ts';
import type { WriteRun } from '../plan/traffic.ts';
import {
  AGENT_PORT,
  type AgentCalls,
  type AnswerLine,
  type AnswerOf,
  type RequestOf,
} from '../plan/workloads/agent-messages.ts';
import { containerOf, deleteClientPod, whyClientStopped } from './client-pod.ts';
import type { WorkloadContext } from './workload.ts';

/**
 * How long to keep trying to reach the agent, because a node that has just come back needs a moment
 * until it forwards ports.
 */
const REACH_MS_MAX = 20_000;
const RETRY_MS = 50;
/**
 * The time limits of slow calls. They exceed the agent's own limits, so they only end a connection
 * that has gone silent.
 */
const CALL_MS_MAX: Partial<Record<keyof AgentCalls, number>> = { logIn: 120_000, read: 70_000 };
const USUAL_CALL_MS_MAX = 10_000;

/** The agent's pod has ended, so the writes since the last collection are not known. */
export class AgentGone extends OrdinalError {
  constructor(cause: string) {
    super('ORD_CHECK_WORKLOAD', `the client pod no longer runs: ${cause}`);
  }
}

interface Link {
  readonly stream: Duplex;
  readonly waiting: Map<number, (line: Omit<AnswerLine, 'number'> | Error) => void>;
}

export class AgentClient {
  readonly pod: Pod;
  readonly #setting: WorkloadContext;
  readonly #closing = new AbortController();
  #link: Promise<Link> | undefined;
  #callCount = 0;
  #knownRuns = 0;
  #clockOffsetMs = 0;

  constructor(setting: WorkloadContext, pod: Pod) {
    this.#setting = setting;
    this.pod = pod;
  }

  /** Waits until the agent answers, and compares the clock of its node with ours. */
  async greet(): Promise<void> {
    await this.call('now', null);
    const beforeMs = systemClock.now();
    const theirsMs = await this.call('now', null);
    this.#clockOffsetMs = Math.min(Math.max(theirsMs, beforeMs), systemClock.now()) - theirsMs;
  }

  /** Every call may be repeated, so it is sent again if the connection breaks. */
  async call<Name extends keyof AgentCalls>(
    name: Name,
    request: RequestOf<Name>,
  ): Promise<AnswerOf<Name>> {
    const attempt = async () => {
      const line = await this.#send(name, request).catch(
        (error: unknown) => new Error(errorMessage(error)),
      );
      const cause =
        line instanceof Error &&
        (await whyClientStopped(this.#setting, this.pod).catch(() => undefined));
      if (cause) throw new AgentGone(cause);
      return line;
    };
    const polling = { timeoutMs: REACH_MS_MAX, intervalMs: RETRY_MS, signal: this.#signal };
    const { last } = await poll(attempt, (line) => !(line instanceof Error), polling);
    if (last instanceof Error) throw new AgentGone(`it cannot be reached (${last.message})`);
    if (last.error !== undefined) throw new Error(`the client failed: ${last.error}`);
    return last.answer as AnswerOf<Name>;
  }

  /** Returns the runs that no earlier call has returned. */
  async collect(): Promise<WriteRun[]> {
    const known = this.#knownRuns;
    const runs = (await this.call('collect', { known })).slice(this.#knownRuns - known);
    this.#knownRuns += runs.length;
    const shift = this.#clockOffsetMs;
    return runs.map((run) => ({ ...run, startMs: run.startMs + shift, endMs: run.endMs + shift }));
  }

  async delete(): Promise<void> {
    this.close();
    await deleteClientPod(this.#setting, this.pod);
  }

  close(): void {
    this.#closing.abort();
  }

  get isClosed(): boolean {
    return this.#signal.aborted;
  }

  get #signal(): AbortSignal {
    return this.#setting.signal.aborted ? this.#setting.signal : this.#closing.signal;
  }

  async #send(name: keyof AgentCalls, request: unknown) {
    const pending = (this.#link ??= this.#connect());
    const forget = () => {
      if (this.#link === pending) this.#link = undefined;
    };
    const { stream, waiting } = await pending.catch((error: unknown) => {
      forget();
      throw error;
    });
    const number = ++this.#callCount;
    const abandon = () => stream.destroy(new Error('it does not answer'));
    const timer = systemClock.schedule(CALL_MS_MAX[name] ?? USUAL_CALL_MS_MAX, abandon);
    this.#setting.signal.addEventListener('abort', abandon);
    const line = await new Promise<Omit<AnswerLine, 'number'> | Error>((resolve) => {
      if (stream.destroyed)
        return resolve(stream.errored ?? new Error('the connection was closed'));
      waiting.set(number, resolve);
      stream.write(`${JSON.stringify({ number, name, request })}\n`);
    });
    this.#setting.signal.removeEventListener('abort', abandon);
    timer.cancel();
    waiting.delete(number);
    if (line instanceof Error) forget();
    return line;
  }

  async #connect(): Promise<Link> {
    const attempt = new AbortController();
    const timer = systemClock.schedule(USUAL_CALL_MS_MAX, () => attempt.abort());
    const signal = AbortSignal.any([attempt.signal, this.#closing.signal]);
    const port = { ...containerOf(this.pod), port: AGENT_PORT, signal };
    const stream = await connectToPod(this.#setting.cluster.connection, port).finally(() =>
      timer.cancel(),
    );
    const waiting: Link['waiting'] = new Map();
    const take = (text: string) => {
      // The last line of a broken connection is incomplete.
      if (stream.readableEnded) return;
      const line = JSON.parse(text) as AnswerLine;
      waiting.get(line.number)?.(line);
    };
    createInterface({ input: stream })
      .on('line', take)
      .on('error', () => {});
    stream.on('end', () => stream.destroy());
    stream.on('close', () => {
      for (const settle of waiting.values())
        settle(stream.errored ?? new Error('the connection was closed'));
    });
    return { stream, waiting };
  }
}
