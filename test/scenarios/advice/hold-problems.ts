// An OrdinalSet keeps an edit from members that need it, and no deadline ends that.
import { expect } from 'vitest';
import type { Stage } from '../scenario.ts';
import type { Problem } from './situation.ts';

const poolOf = ({ namespace }: Stage) => `${namespace.name}.example.com/pool`;

/** The last member, which tries an edit first, stays in its init container. */
const AWAITS_FILE = 'until test $HOSTNAME != db-2 -o -e /data/go; do sleep 1; done';

const olderThanEdit: Problem = {
  name: 'hold-without-deadline',
  reasons: ['HeldWithoutQuorum'],
  says: [/from db-0, db-1; that will not end unless it works in db-2/],
  declines: /label a node|roll back|fix the template|logs/,
  async cause(stage) {
    const { cluster, db, namespace } = stage;
    await cluster.api.kubectl(['label', 'nodes', '--all', `${poolOf(stage)}=old`]);
    await db.start(3, { kind: 'OrdinalSet', pod: { nodeSelector: { [poolOf(stage)]: 'old' } } });
    await db.progress('Complete');
    await cluster.api.kubectl(['label', 'nodes', '--all', `${poolOf(stage)}-`]);
    const { image, volumeMounts } = db.pod(0)!.spec!.containers[0]!;
    // The member that has been down longest tries the edit.
    for (const ordinal of [2, 1, 0]) {
      await namespace.kubectl('delete', 'pod', db.podName(ordinal));
      await namespace.until(
        'it waits for a node',
        () => db.pod(ordinal)?.status?.phase === 'Pending',
      );
    }
    const data = volumeMounts?.filter(({ name }) => name === 'data');
    const init = { name: 'wait', image, command: ['sh', '-c', AWAITS_FILE], volumeMounts: data };
    await db.apply({ version: '2', pod: { initContainers: [init] } });
    await namespace.until(
      'db-2 runs its init container',
      () => db.pod(2)?.status?.initContainerStatuses?.[0]?.state?.running,
    );
  },
  async next({ db, namespace }) {
    await namespace.kubectl(
      'wait',
      'pod/db-0',
      'pod/db-1',
      '--for=condition=Ready',
      '--timeout=3m',
    );
    await namespace.shell(db.podName(2), 'touch /data/go', 'wait');
  },
  async solved({ db, namespace }) {
    expect(await db.versions([0, 1, 2])).toEqual(['2', '2', '2']);
    expect(namespace.set(db.name)?.spec?.updateStrategy?.type).toBe('RollingUpdate');
  },
};

const APART = {
  podAntiAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: [
      { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'db' } } },
    ],
  },
};

/** Only one node has no taint. */
const repelled: Problem = {
  name: 'repelled-by-old-pod',
  reasons: ['RepelledByOldPod'],
  says: [/delete pod (db-\d )*db-0 /, /delete pod (db-\d )+-n \S+ --wait=false/],
  declines: /preferred|toleration/,
  async cause({ db, namespace }) {
    await db.start(1, { kind: 'OrdinalSet', pod: { affinity: APART } });
    await db.apply({ spec: { replicas: 3 } });
    await namespace.until('the new pods exist', () => db.pod(1) && db.pod(2));
    await db.apply({ version: '2', pod: {} });
  },
  async solved({ db }) {
    expect(await db.versions([0, 1, 2])).toEqual(['2', '2', '2']);
  },
};

export const holdProblems = [olderThanEdit, repelled];
