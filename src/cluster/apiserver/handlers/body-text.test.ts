import { expect, test } from 'vitest';
import type { ConfigMap, Status } from '../../../core/api/generated/types.ts';
import { createTestApi } from '../testing/test-api.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const text = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {city: Köln}\n';

test.each([
  [`POST ${MAPS}`, 'application/yaml', text],
  [`PATCH ${MAPS}/a?fieldManager=m`, 'application/apply-patch+yaml', text],
  [
    `PATCH ${MAPS}/a?fieldManager=m`,
    'application/apply-patch+yaml',
    '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data":{"city":"Köln"}}',
  ],
])(
  'API-103: %s as %s accepts a body in UTF-16, and refuses Latin-1',
  async (call, contentType, own) => {
    const api = await createTestApi();
    const latin1 = await api.call<Status>(call, { body: Buffer.from(own, 'latin1'), contentType });
    expect(latin1).toMatchObject({ code: 400 });
    expect(latin1.body.message).toContain('yaml: invalid trailing UTF-8 octet');
    const utf16 = Buffer.from(`\ufeff${own}`, 'utf16le');
    const taken = await api.call<ConfigMap>(call, { body: utf16, contentType });
    expect(taken).toMatchObject({ code: 201, body: { data: { city: 'Köln' } } });
  },
);
