import { expect, it } from 'vitest';
import { pods } from '../api/resources.ts';
import { createClient } from './create-client.ts';
import { listAll } from './list-all.ts';
import { withSharedLists } from './shared-lists.ts';
import type { Transport } from './transport.ts';

function sharedClient() {
  const asked: string[] = [];
  const transport: Transport = {
    request: async ({ method, path }) => {
      asked.push(`${method} ${path}`);
      if (method !== 'GET') throw new Error('conflict');
      return { metadata: { resourceVersion: String(asked.length) }, items: [] };
    },
    watch: () => expect.unreachable(),
    close: async () => {},
  };
  return { asked, client: withSharedLists(createClient(transport)) };
}

it('reads an object once, and again after a dry run of it has failed', async () => {
  const { asked, client } = sharedClient();
  const send = (method: 'GET' | 'PATCH') => client.transport.request({ method, path: '/a' });
  expect(await send('GET')).toBe(await send('GET'));
  await expect(send('PATCH')).rejects.toThrow('conflict');
  await send('GET');
  expect(asked).toEqual(['GET /a', 'PATCH /a', 'GET /a']);
});

it('gives the readers of one collection the same array', async () => {
  const { asked, client } = sharedClient();
  const podsIn = async (namespace: string) =>
    (await listAll(client.resource(pods), { namespace })).items;
  expect(await podsIn('shop')).toBe(await podsIn('shop'));
  expect(await podsIn('shop')).not.toBe(await podsIn('other'));
  expect(asked).toHaveLength(2);
});
