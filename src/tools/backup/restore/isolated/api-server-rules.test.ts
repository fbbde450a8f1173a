import { expect, test } from 'vitest';
import { statusError } from '../../../../core/api/meta/status-error.ts';
import type { Client } from '../../../../core/client/client.ts';
import { apiServerRules } from './api-server-rules.ts';

const slice = { endpoints: [{ addresses: ['192.0.2.7'] }], ports: [{ port: 6443 }] };
const service = { spec: { clusterIPs: ['198.51.100.1'], ports: [{ port: 443 }] } };

test.each([
  ['reads the Service', true],
  ['asks a pod, if the user may not read the Service,', false],
])("an isolation %s and admits its address beside the API server's own", async (_, mayRead) => {
  const resource = ({ kind }: { kind: string }) => ({
    async get() {
      if (kind !== 'Service') return slice;
      if (!mayRead) throw statusError('Forbidden', 'services');
      return service;
    },
  });
  const askPod = async () => (mayRead ? undefined : { address: '198.51.100.1', port: 443 });
  const rules = await apiServerRules({ resource } as unknown as Client, askPod);
  expect(rules.map(({ to, ports }) => `${to?.[0]?.ipBlock?.cidr} ${ports?.[0]?.port}`)).toEqual([
    '192.0.2.7/32 6443',
    '198.51.100.1/32 443',
  ]);
});
