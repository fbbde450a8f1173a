// Which PVCs share a helper pod, and when a member may be stopped for a backup.
import { describe, expect, it } from 'vitest';
import type {
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
} from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { memberOf } from '../../../core/volume-copy/plan/member.ts';
import { isRefusalFinal } from '../create/plan/stopping.ts';
import { refuseUnstoppable } from '../create/stopped/copy-or-stop.ts';
import { claimUsers } from './claim-users.ts';

const named = (name: string) => ({ namespace: 'shop', name });
const using = (...claims: string[]) => ({
  spec: {
    containers: [],
    volumes: claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
  },
});
const setWith = (spec: object, status = {}) =>
  ({
    apiVersion: 'apps.ordinal.dev/v1alpha1',
    kind: 'OrdinalSet',
    metadata: named('db'),
    spec: {
      replicas: 3,
      template: using('shared'),
      volumeClaimTemplates: [{ metadata: { name: 'data' } }, { metadata: { name: 'wal' } }],
      ...spec,
    },
    status,
  }) as unknown as AnySet;

it('PVCs are grouped by the member or workload that uses them, and each PVC is in one group', () => {
  const names = ['wal-db-0', 'data-db-1', 'data-db-0', 'data-db-7', 'shared', 'a', 'b', 'loose'];
  const claims = names.map((name) => ({ metadata: named(name) }) as PersistentVolumeClaim);
  const spec = { template: using('a', 'b', 'shared') };
  const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: named('web'), spec };
  const objects = [deployment, setWith({ ordinals: { offline: [1] } })];
  const users = claimUsers(claims, { objects, pods: [] });
  expect(users.map((user) => [user.member.name, user.isActive, user.claims.map(nameOf)])).toEqual([
    ['db-0', true, ['wal-db-0', 'data-db-0', 'shared']],
    ['db-1', false, ['data-db-1']],
    ['db-7', false, ['data-db-7']],
    ['Deployment web', false, ['a', 'b']],
    ['PVC loose', false, ['loose']],
  ]);
});

describe('stopping db-0', () => {
  const podOf = (ordinal: number, isReady: boolean) =>
    ({
      metadata: { ...named(`db-${ordinal}`), labels: { role: ordinal ? 'replica' : 'primary' } },
      status: {
        phase: 'Running',
        conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }],
      },
    }) as unknown as Pod;
  it.each([
    [true, {}],
    [false, { currentHealthy: 1 }],
    [false, { observedGeneration: 1 }],
    [false, { disruptedPods: { 'db-1': '2026-01-01T00:00:00Z' } }],
  ])(
    "a PDB's refusal is final only if the PDB's status is current (final: %s, status: %j)",
    (isFinal, late) => {
      const pods = [podOf(0, true), podOf(1, true)];
      const status = { disruptionsAllowed: 0, currentHealthy: 2, observedGeneration: 2, ...late };
      const budgets = [
        { metadata: { generation: 2 }, spec: { selector: {} }, status } as PodDisruptionBudget,
      ];
      expect(
        isRefusalFinal({ set: setWith({}), pod: pods[0]!, isLeader: false, pods, budgets }),
      ).toBe(isFinal);
    },
  );

  it('is refused if the pod would be recreated at a newer revision', () => {
    const set = setWith({ updateStrategy: { type: 'OnDelete' } }, { updateRevision: 'new' });
    const at = (revision: string) =>
      memberOf(set, 0, {
        metadata: { labels: { 'controller-revision-hash': revision } },
      } as unknown as Pod);
    expect(() => refuseUnstoppable(set, at('old'))).toThrow('OnDelete');
    expect(() => refuseUnstoppable(set, at('new'))).not.toThrow();
  });
});
