// Problems of members that leave their application's cluster (`hooks.leave`).
import { expect } from 'vitest';
import { SLEEP } from '../test-set.ts';
import { probing, type Problem } from './situation.ts';

const leavingBy = (...command: string[]) => ({ hooks: { leave: { command } } });

export const leaveProblems: readonly Problem[] = [
  {
    name: 'leave-fails',
    reasons: ['MemberLeaves'],
    says: [/exited with code 1 and printed nothing/],
    async cause({ db }) {
      await db.start(1, { spec: leavingBy('false') });
      await db.apply({ spec: { replicas: 2 } });
      await db.running([0, 1]);
      await db.apply({ spec: { replicas: 1 } });
    },
    solved: ({ namespace }) => expect(namespace.claimNames()).toContain('data-db-1'),
  },
  {
    name: 'leave-without-volume',
    reasons: ['LeaveNeedsPod'],
    says: [/its PVC was deleted/],
    async cause({ db, namespace }) {
      await db.start(2, { spec: leavingBy('true') });
      await db.apply({ spec: { ordinals: { offline: [1] } } });
      await namespace.kubectl('delete', 'pvc', 'data-db-1');
      await db.apply({ spec: { replicas: 1, ordinals: { offline: [] } } });
      await db.progress('ScalingDown');
    },
    keeps: [0],
    solved: ({ db }) => db.progress('Complete'),
  },
  {
    name: 'returns-after-leaving',
    reasons: ['DataOfLeftMember'],
    says: [/old data in PVC data-db-1/],
    async cause({ db }) {
      const container = {
        command: ['sh', '-c', `[ ! -e /data/left ] || exit 1; ${SLEEP}`],
        ...probing('[ ! -e /data/left ]'),
      };
      await db.start(2, { container, spec: leavingBy('touch', '/data/left') });
      await db.apply({ spec: { replicas: 1 } });
      await db.running([0]);
      await db.apply({ spec: { replicas: 2 } });
    },
    declines: /^kubectl .* (edit|logs) /,
    keeps: [0],
  },
];
