import { EventEmitter } from 'node:events';
import { describe, expect, it } from 'vitest';
import { configMaps } from '../../../core/api/resources.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { asSynthesizedObject, type ApiWatchSink } from '../api-request.ts';
import type { Reply } from './reply.ts';
import { writeWatch } from './watch-writer.ts';

/** A reply whose caller reads nothing until the test allows it. */
class StuckReply extends EventEmitter implements Reply {
  headersSent = false;
  writableEnded = false;
  destroyed = false;
  statusCode = 200;
  bytes = 0;
  readonly #waiting: (() => void)[] = [];

  writeHead(): void {
    this.headersSent = true;
  }
  flushHeaders(): void {}
  write(chunk: Buffer | string, callback: () => void): boolean {
    this.bytes += chunk.length;
    this.#waiting.push(callback);
    return false;
  }
  read(): void {
    for (const callback of this.#waiting.splice(0)) callback();
  }
  end(): void {
    this.writableEnded = true;
  }
  destroy(): void {
    this.destroyed = true;
    this.emit('close');
  }
}

const BIG = asSynthesizedObject({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'big' },
  data: { a: 'x'.repeat(1024 * 1024) },
});

/** A watch of a source that sends as long as the caller is not full. */
function watch() {
  const reply = new StuckReply();
  const clock = new ManualClock();
  const calls = { sent: 0, stops: 0 };
  let sink: ApiWatchSink | undefined;
  const resume = () => {
    while (sink?.isFull?.() === false && calls.sent < 100) {
      calls.sent += 1;
      sink.events([{ type: 'ADDED', stored: BIG }]);
    }
  };
  writeWatch(
    {
      kind: 'watch',
      resource: configMaps,
      open(given) {
        sink = given;
        resume();
        return { stop: () => (calls.stops += 1), resume };
      },
    },
    { reply, clock, encode: ({ encoded }) => encoded },
  );
  return { reply, clock, calls, end: () => sink?.end() };
}

describe('API-508: a caller that does not read', () => {
  it('is sent no more events until it reads again', () => {
    const { reply, calls } = watch();
    expect(calls.sent).toBe(1);
    reply.read();
    expect(calls.sent).toBe(2);
    for (let reads = 0; reads < 10; reads++) reply.read();
    expect(calls.sent).toBe(12);
    reply.emit('close');
    expect(calls.stops).toBe(1);
  });

  it('is disconnected within 10 s after the watch ends', () => {
    const { reply, clock, calls, end } = watch();
    end();
    expect([reply.writableEnded, reply.destroyed, calls.stops]).toEqual([true, false, 1]);
    reply.read();
    expect(calls.sent).toBe(1);
    clock.advance(10_000);
    expect(reply.destroyed).toBe(true);
  });
});
