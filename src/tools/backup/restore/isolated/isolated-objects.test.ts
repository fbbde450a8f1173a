import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { planIsolation } from './isolate-copy.ts';
import { objectsToRestore } from './isolated-objects.ts';
import { isolationChanges } from './isolation-changes.ts';

const objectOf = (apiVersion: string, kind: string, spec: object) => ({
  apiVersion,
  kind,
  metadata: { namespace: 'shop', name: 'web' },
  spec,
});
const backupOf = (...objects: KubernetesObject[]) =>
  ({ info: {}, objects, volumes: [] }) as unknown as ReadBackup;
const COPY = { set: undefined, newNamespace: 'copy' };

test("no container of an isolated copy can write to the original's share", () => {
  const containers = [{ name: 'c', volumeMounts: [{ name: 'uploads', mountPath: '/up' }] }];
  const volumes = [{ name: 'uploads', nfs: { server: 'nas', path: '/' } }];
  const backup = backupOf(
    objectOf('v1', 'Pod', { containers, initContainers: containers, volumes }),
  );
  const readOnly = [{ volumeMounts: [{ readOnly: true }] }];
  expect(objectsToRestore(backup, { ...COPY, isolated: true })).toMatchObject([
    { object: { spec: { containers: readOnly, initContainers: readOnly } } },
  ]);
});

test.for(['egress', 'ingress'])(
  'a namespace whose NetworkPolicy allows %s is refused',
  async (direction) => {
    const open = objectOf('networking.k8s.io/v1', 'NetworkPolicy', { [direction]: [{}] });
    const resource = ({ kind }: { kind: string }) => ({
      list: async () => ({ metadata: {}, items: kind === open.kind ? [open] : [] }),
    });
    const copy = { backup: backupOf(), wanted: [], namespace: 'shop' };
    await expect(planIsolation({ resource } as never, copy)).rejects.toThrow(
      'NetworkPolicy shop/web allows more',
    );
  },
);

test('a plain copy names what the isolation would have removed, and nothing else', () => {
  const balancer = objectOf('v1', 'Service', {
    type: 'LoadBalancer',
    externalTrafficPolicy: 'Cluster',
  });
  const annotations = {
    'external-dns.alpha.kubernetes.io/hostname': 'shop.example',
    token: 'hunter2',
  };
  const backup = backupOf(
    { ...balancer, metadata: { ...balancer.metadata, annotations } },
    objectOf('v1', 'Service', { type: 'ClusterIP', sessionAffinity: 'None', ipFamilies: ['IPv4'] }),
    objectOf('s3.example.com/v1', 'Bucket', {}),
    objectOf('v1', 'Pod', { containers: [{ ports: [{ hostPort: 80 }] }] }),
    objectOf('v1', 'Pod', { containers: [{}], priority: 0 }),
  );
  const changes = isolationChanges(objectsToRestore(backup, COPY), { backup, set: undefined });
  expect(changes.map(({ object, text }) => `${object.kind} ${text}`)).toEqual([
    expect.stringMatching(
      /^Service .*hostname=shop.example, \S*token, spec.type=LoadBalancer, which/,
    ),
    expect.stringMatching(/^Bucket is copied; --isolated leaves it out/),
    expect.stringMatching(/^Pod .*hostPort/),
  ]);
});
