// A new shared key, with which the first updated member cannot join the others.
import { expect } from 'vitest';
import { IN_ORDER, probing, type Problem } from './situation.ts';

const secret = (name: string) => ({ apiVersion: 'v1', kind: 'Secret', metadata: { name } });
const withKey = (name: string) => ({ envFrom: [{ secretRef: { name } }] });

/** A new member is unready for as long as the name of `db-0` has the address of the old pod. */
const readyWithout = (name: string, address: string) =>
  probing(
    `test $HOSTNAME = db-0 || ! { getent hosts ${name} || nslookup -type=a ${name}; } | grep -qw ${address}`,
  );

export const rotationProblems = [false, true].map((isPruned): Problem => ({
  name: `rotation-${isPruned ? 'pruned' : 'kept'}`,
  reasons: ['ProbeFails'],
  says: [
    isPruned ? /until you recreate Secret key-1/ : /previous template:.*rollout undo.*outage/s,
    /outage.*backup.*OnDelete.*RollingUpdate/s,
  ],
  declines: /roll back/,
  images: ['node'],
  async cause({ db, namespace }) {
    await namespace.apply([secret('key-1'), secret('key-2')]);
    await db.start(2, { kind: 'OrdinalSet', spec: IN_ORDER, container: withKey('key-1') });
    await db.settled([0, 1]);
    const container = {
      ...withKey('key-2'),
      ...readyWithout(`db-0.db.${namespace.name}.svc.cluster.local`, db.pod(0)!.status!.podIP!),
    };
    await db.apply({ version: '2', container });
    if (isPruned) await namespace.kubectl('delete', 'secret', 'key-1');
  },
  async solved({ db, namespace }) {
    expect(await db.versions([0, 1])).toEqual(['2', '2']);
    expect(namespace.set(db.name)?.spec).toMatchObject({
      ...IN_ORDER,
      updateStrategy: { type: 'RollingUpdate' },
    });
  },
}));
