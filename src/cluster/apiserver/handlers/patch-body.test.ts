// A body from within the process can have undefined members, which JSON would have left out.
import { expect, test } from 'vitest';
import { MASTERS_GROUP } from '../api-request.ts';
import { createTestApi } from '../testing/test-api.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const TYPE = { apiVersion: 'v1', kind: 'ConfigMap' };

test.each([
  ['PATCH', 'merge-patch+json'],
  ['PATCH', 'strategic-merge-patch+json'],
  ['PATCH', 'apply-patch+yaml'],
  ['PUT', 'json'],
  ['POST', 'json'],
])(
  'API-603: an in-process %s with %s ignores undefined fields, as a request over the network does',
  async (method, type) => {
    const name = method === 'POST' ? 'new' : 'old';
    const metadata = { name, annotations: undefined, labels: { added: 'yes' } };
    const body = { ...TYPE, metadata, data: { a: undefined, b: '2' } };
    const resultOf = async (sent: object) => {
      const api = await createTestApi();
      const old = { metadata: { name: 'old', annotations: { kept: 'yes' } }, data: { a: '1' } };
      await api.ok(`POST ${MAPS}`, old);
      await api.handler({
        method,
        path: method === 'POST' ? MAPS : `${MAPS}/old`,
        query: new URLSearchParams({ fieldManager: 'test' }),
        user: { name: 'admin', uid: '', groups: [MASTERS_GROUP] },
        body: sent,
        contentType: `application/${type}`,
        userAgent: 'test',
        signal: () => new AbortController().signal,
      });
      return await api.ok(`GET ${MAPS}/${name}`);
    };
    expect(await resultOf(body)).toEqual(await resultOf(Buffer.from(JSON.stringify(body))));
  },
);
