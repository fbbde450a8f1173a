import { expect, test } from 'vitest';
import type { Pod } from '../api/generated/types.ts';
import { statusError } from '../api/meta/status-error.ts';
import type { Client } from '../client/client.ts';
import { admitHelper, type HelperAdmissionRequest } from './admission.ts';

const cpuOf = ({ spec }: Pick<Pod, 'spec'>) => spec?.containers[0]?.resources?.requests?.['cpu'];

/** It assigns users as OpenShift does, and has Autopilot's minimum. */
const api = {
  list: async () => ({ items: [] }),
  get: async () => ({ metadata: { annotations: { 'openshift.io/sa.scc.uid-range': '20000/10' } } }),
  async create(pod: Pod) {
    if (!pod.spec?.affinity?.podAntiAffinity || cpuOf(pod) === '500m') return;
    throw statusError(
      'BadRequest',
      "cpu requests '10m' is lower than the Autopilot minimum required of '500m' for using pod anti affinity",
    );
  },
};

const admit = (more: Partial<HelperAdmissionRequest>) =>
  admitHelper({ resource: () => api } as unknown as Client, {
    namespace: 'shop',
    name: 'helper',
    member: { name: 'db-0', template: {} },
    placement: 'beside-member',
    volumes: [{ name: 'v', claim: 'data', path: '/v' }],
    container: { name: 'volumes', image: 'tools', command: ['sh'] },
    ...more,
  });

test('a helper pod requests more CPU only if admission would otherwise refuse its anti-affinity', async () => {
  expect([await admit({}), await admit({ blocks: [{}] })].map(cpuOf)).toEqual(['10m', '500m']);
});

test('if its Job may not run as root, a helper runs as the user that the namespace assigns', async () => {
  const { spec } = await admit({
    rootRefusal: new Error('forbidden'),
    findUser: async () => ({ uid: 7 }),
  });
  expect(spec?.securityContext?.runAsUser).toBe(20_000);
});

test('a helper pod with its own ServiceAccount gets the Azure Workload Identity label', async () => {
  const { metadata } = await admit({ account: 'ordinal-restic' });
  expect(metadata?.labels?.['azure.workload.identity/use']).toBe('true');
});

test.each([
  [undefined, 's0:c1,c2', { level: 's0:c1,c2' }],
  [{ type: 'db_t' }, 's0:c1,c2', { type: 'db_t', level: 's0:c1,c2' }],
  [{ level: 's0:c3' }, 's0:c1,c2', { level: 's0:c3' }],
  [undefined, undefined, undefined],
])(
  'with the SELinux options %j and the running level %s, a helper has %j',
  async (seLinuxOptions, level, expected) => {
    const securityContext = { seLinuxOptions, seLinuxChangePolicy: 'Recursive' };
    const member = { name: 'db-0', template: { spec: { containers: [], securityContext } } };
    const { spec } = await admit({ member, findLevel: () => Promise.resolve(level) });
    expect(spec?.containers[0]?.securityContext?.seLinuxOptions).toEqual(expected);
    expect(spec?.securityContext?.seLinuxChangePolicy).toBe('Recursive');
  },
);
