// What keeps the restore of one member from replacing the wrong data.
import { expect, test } from 'vitest';
import { statusError } from '../../../../core/api/meta/status-error.ts';
import { isVolumeLost } from '../live/lost-claims.ts';
import { setOfMember } from '../request/set-of-member.ts';
import { checkMember } from './check-own-databases.ts';

const GROUP = 'databases.ordinal.dev';
const owner = { apiVersion: `${GROUP}/v1alpha1`, kind: 'MongoDB', name: 'shop', uid: '1' };
const setOf = (name: string) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: {
    namespace: 'shop',
    name,
    ownerReferences: [{ ...owner, controller: true }],
    annotations: { [`${GROUP}/supported-fcvs`]: '8.0' },
  },
  spec: { selector: {}, template: {}, volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
});
const claimOf = (name: string, id = 'present', fcv = '8.0') => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: {
    namespace: 'shop',
    name,
    annotations: {
      [`${GROUP}/replica-set-id`]: id,
      [`${GROUP}/feature-compatibility-version`]: fcv,
    },
  },
  spec: { volumeName: 'volume' },
});
/** A tenant, who may only list the PVCs. */
const client = {
  resource: () => ({
    get: () => Promise.reject(statusError('Forbidden', 'not for this user')),
    list: async () => ({ metadata: {}, items: [claimOf('data-db-1')] }),
  }),
} as never;

test('a member gets no data with which it could not start or join', async () => {
  const check = (id: string, fcv: string) =>
    checkMember(client, setOf('db') as never, {
      backup: { objects: [] } as never,
      claims: [claimOf('data-db-0', id, fcv)],
    });
  await check('present', '8.0');
  await expect(check('earlier', '8.0')).rejects.toThrow('could not join the others');
  await expect(check('present', '6.0')).rejects.toThrow('6.0');
});

test('an ordinal that several sets of a database have selects none of them', () => {
  const metadata = { namespace: 'shop', name: 'shop', uid: '1' };
  const objects = [
    { ...owner, metadata },
    ...['a', 'b'].flatMap((name) => [setOf(name), claimOf(`data-${name}-0`)]),
  ];
  const named = { ...metadata, kind: 'MongoDB', custom: { group: GROUP, kind: 'MongoDB' } };
  expect(() => setOfMember({ objects } as never, named as never, 0)).toThrow('several sets');
});

test("a volume does not count as lost on the scheduler's word alone", async () => {
  const conditions = [
    { type: 'PodScheduled', status: 'False', message: 'volume node affinity conflict' },
  ];
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'db-0' }, status: { conditions } };
  await expect(isVolumeLost(client, claimOf('data-db-0'), pod)).rejects.toThrow(
    'you may not read nodes',
  );
});
