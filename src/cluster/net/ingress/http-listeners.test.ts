import { expect, test } from 'vitest';
import { HttpListeners, type RequestedPorts } from './http-listeners.ts';

const ANY = 40_000;

function machine(asked: RequestedPorts, taken: readonly number[] = []) {
  const open = new Set<number>();
  const claimed = new Set<number>();
  const front = {
    async open({ port: wanted }: { port: number }) {
      if (taken.includes(wanted)) throw Object.assign(new Error('taken'), { code: 'EADDRINUSE' });
      const port = wanted || ANY + open.size;
      open.add(port);
      return { port, serve: () => {}, close: () => void open.delete(port) };
    },
    stop: () => {},
  };
  const listeners = new HttpListeners({ front, asked, portMappings: [] }, (port) =>
    claimed.has(port) ? 'a pod' : undefined,
  );
  return { listeners, open, claimed };
}

test('no ingress port is opened until it is needed, and then the first free candidate is used', async () => {
  const { listeners, open } = machine({}, [80, 443, 8443]);
  await listeners.openAsked();
  await listeners.settleShared(false);
  expect(open.size).toBe(0);
  await listeners.settleShared(true);
  expect(listeners.ports).toEqual({ http: 8080, https: ANY + 1 });
});

test('a default ingress port is released for a pod that needs it, but an explicitly configured port is kept', async () => {
  const { listeners, open, claimed } = machine({ https: [443] });
  await listeners.openAsked();
  await listeners.settleShared(true);
  claimed.add(80).add(443);
  await listeners.settleShared(true);
  expect([...open]).toEqual([443, 8080]);
});

test('an explicit ingress port that is in use is an error that names its flag', async () => {
  await expect(machine({ http: [81] }, [81]).listeners.openAsked()).rejects.toMatchObject({
    message: '127.0.0.1:81 is in use',
    action: expect.stringContaining('--http-port'),
  });
});
