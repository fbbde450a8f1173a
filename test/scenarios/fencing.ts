// The scenario of a node that is cut off while a fenced member writes to a shared volume.
import { expect } from 'vitest';
import { ON_POOL } from './profiles.ts';
import type { Scenario } from './scenario.ts';
import { isRunning } from './test-namespace.ts';

const LEASE_PERMISSIONS = `
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: leases }
rules: [{ apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: leases }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: leases }
subjects: [{ kind: ServiceAccount, name: default }]
`;

/** It ignores SIGTERM, as a stuck database would. */
const WRITER = {
  command: ['sh', '-c', 'trap "" TERM; while :; do echo $POD >>/data/writers; sleep 0.2; done'],
  env: [{ name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.uid' } } }],
};

const SOON_EVICTED = ['not-ready', 'unreachable'].map((taint) => ({
  key: `node.kubernetes.io/${taint}`,
  effect: 'NoExecute',
  tolerationSeconds: 1,
}));

export const fencingScenario: Scenario = {
  name: 'fencing',
  rows: ['Fail over a member whose node is lost'],
  runsAlone: true,
  async run({ cluster, db, namespace, together, afterwards }) {
    const [, lost = '', ...spare] = cluster.nodes;
    const uncordon = () => cluster.api.kubectl(['uncordon', ...spare]);
    await namespace.apply(LEASE_PERMISSIONS);
    const storageClassName = await cluster.offerSharedVolume(namespace.name);
    afterwards(async () => {
      await uncordon();
      await cluster.heal(lost);
      await cluster.api.kubectl([
        'wait',
        '--for=condition=Ready',
        '--timeout=120s',
        `node/${lost}`,
      ]);
    });

    await together('cordon', () => cluster.api.kubectl(['cordon', ...spare]));
    await db.start(1, {
      spec: { fencing: { leaseDurationSeconds: 20 } },
      pod: { ...ON_POOL, tolerations: [...ON_POOL.tolerations, ...SOON_EVICTED] },
      container: WRITER,
      claims: { data: { storageClassName } },
    });
    const first = db.pod(0)?.metadata.uid;
    expect(db.pod(0)?.spec?.nodeName).toBe(lost);

    await together('cut', () => uncordon().then(() => cluster.cut(lost)));
    await namespace.until('the member is scheduled to another node', () =>
      spare.includes(db.pod(0)?.spec?.nodeName ?? ''),
    );
    await namespace.until('the successor is ready', () => isRunning(db.pod(0)));
    await db.expectData([0]);

    // A second writer would show in these lines, because the lost node is still running.
    const lines = async () => Number(await db.shell(0, 'grep -c $POD /data/writers || true'));
    await namespace.until('the successor has written', async () => (await lines()) > 10);
    const writers = (await db.shell(0, 'uniq /data/writers')).split('\n');
    expect(writers).toEqual([first, db.pod(0)?.metadata.uid]);
  },
};
