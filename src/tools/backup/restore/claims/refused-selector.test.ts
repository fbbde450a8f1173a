import { expect, test } from 'vitest';
import { awaitStartOrRefusal } from './refused-selector.ts';

const claim = (name: string, spec: object) =>
  ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, uid: name },
    spec,
  }) as const;
const claims = [claim('selecting', { selector: { matchLabels: { a: 'b' } } }), claim('plain', {})];
const clientWith = (message: string) =>
  ({ resource: () => ({ list: async () => ({ items: [{ message }] }) }) }) as never;

test('a refused selector ends the wait for a helper pod that would never start', async () => {
  const client = clientWith('claim Selector is not supported');
  expect(await awaitStartOrRefusal(client, claims, new Promise(() => {}))).toEqual(['selecting']);
});

test('another failure of the provisioner keeps the selector, and the error of the helper', async () => {
  const start = Promise.reject(new Error('timed out'));
  await expect(awaitStartOrRefusal(clientWith('no space'), claims, start)).rejects.toThrow(
    'timed out',
  );
});
