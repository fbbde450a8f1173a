import { expect, test } from 'vitest';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { settle } from '../../../core/client/testing/settle.ts';
import { sendOnChange } from './topic.ts';

test('a view is sent again only if it differs, after a change or a timer, until the page closes', async () => {
  const clock = new ManualClock();
  const listeners = new Set<() => void>();
  const onChange = (listener: () => void) => {
    listeners.add(listener);
    return () => listeners.delete(listener);
  };
  const closing = new AbortController();
  const sent: string[] = [];
  const channel = { signal: closing.signal, send: async (data: string) => void sent.push(data) };
  let view = 'first';
  const running = sendOnChange({ clock, onChange }, channel, () => view);
  const pass = async (...pausesMs: number[]) => {
    for (const ms of pausesMs) {
      await settle();
      clock.advance(ms);
    }
    await settle();
  };

  await pass(40, 3000, 40);
  expect(sent).toEqual(['first']);
  view = 'changed';
  for (const listener of listeners) listener();
  await pass(0);
  expect(sent).toEqual(['first', 'changed']);
  view = 'aged';
  await pass(40, 3000);
  expect(sent).toEqual(['first', 'changed', 'aged']);
  closing.abort();
  await running;
  expect(listeners.size).toBe(0);
});
