import { expect, test } from 'vitest';
import { changedFields } from '../../core/api/meta/changed-fields.ts';
import { statusError } from '../../core/api/meta/status-error.ts';
import type { Client } from '../../core/client/client.ts';
import type { TransportRequest } from '../../core/client/transport.ts';
import { tryApply } from './try-apply.ts';

const serviceWith = (spec: object) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace: 'shop', name: 'db' },
  spec,
});

test('a Service with a repeated port is not shown to lose its defaults', async () => {
  const port = { name: 'a', port: 80 };
  const defaults = { type: 'ClusterIP', sessionAffinity: 'None', internalTrafficPolicy: 'Cluster' };
  const live = serviceWith({ ...defaults, ports: [{ ...port, protocol: 'TCP', targetPort: 80 }] });
  const request = async ({ method }: TransportRequest) => {
    if (method === 'GET') return live;
    throw statusError('Invalid', 'spec.ports[1]: Duplicate value');
  };
  const client = { transport: { request } } as unknown as Client;
  const target = { client, path: '/services', nowMs: 0, isOfHelm: true, isOnServer: true };
  const manifest = serviceWith({ ports: [port, { ...port, name: 'b' }] });
  const applied = serviceWith({ ports: [port] });
  const { wanted, refusal } = await tryApply(manifest, { ...target, applied });
  expect(refusal).toContain('Duplicate value');
  expect(changedFields(live, wanted).map(({ field }) => field)).toEqual(['spec.ports[b]']);
});
