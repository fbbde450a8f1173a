import { expect, test } from 'vitest';
import { notFound } from '../../../core/api/meta/status-error.ts';
import { configMaps } from '../../../core/api/resources.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import type { Client, ObjectName } from '../../../core/client/client.ts';
import { createObjectReader } from './object-reader.ts';

test('kube-root-ca.crt is cached per namespace, unless it was not found', async () => {
  const asked: string[] = [];
  const get = async ({ namespace, name }: ObjectName) => {
    asked.push(`${namespace}/${name}`);
    if (namespace === 'new') throw notFound(configMaps, name);
    return {};
  };
  const clock = new ManualClock();
  const reader = createObjectReader({ resource: () => ({ get }) } as unknown as Client, clock);
  const twice = async (namespace: string, name = 'kube-root-ca.crt') => {
    await reader.configMap({ namespace, name });
    await reader.configMap({ namespace, name });
    return asked.splice(0).length;
  };
  expect([await twice('a'), await twice('new'), await twice('a', 'other')]).toEqual([1, 2, 2]);
  clock.advance(30_000);
  expect(await twice('a')).toBe(1);
});
