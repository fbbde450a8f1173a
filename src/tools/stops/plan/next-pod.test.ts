// A member is not stopped if the pod that replaces it would not work.
import { describe, expect, test } from 'vitest';
import type { Node, PersistentVolume, Pod } from '../../../core/api/generated/types.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import type { StopRule } from './exemptions.ts';
import { isRollback } from './next-pod.ts';
import type { StopFacts } from './stop-facts.ts';
import { STOP_CHECKS } from './stop-reasons.ts';

const NOW_MS = Date.UTC(2026, 0, 1);
const ago = (seconds: number) => new Date(NOW_MS - seconds * 1000).toISOString();

const setOf = (more: object = {}) =>
  ({
    kind: 'StatefulSet',
    metadata: { namespace: 'shop', name: 'db', uid: 'db' },
    status: { currentRevision: 'old', updateRevision: 'new' },
    ...more,
  }) as AnySet;

function podOf(revision: string, { ready = true, seconds = 5, restarts = [0], owner = 'db' } = {}) {
  return {
    metadata: {
      name: 'db-0',
      labels: { 'controller-revision-hash': revision },
      ownerReferences: [{ uid: owner, controller: true }],
    },
    status: {
      phase: 'Running',
      conditions: [
        { type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: ago(seconds) },
      ],
      containerStatuses: restarts.map((restartCount) => ({ restartCount })),
    },
  } as unknown as Pod;
}

const reasonOf = (rule: StopRule, facts: StopFacts) => STOP_CHECKS[rule](facts);

test('a command that always applies the template stops only members that already have it', () => {
  const reason = (pod: Pod, set?: AnySet) => reasonOf('outdated-template', { pod, set });
  expect(reason(podOf('old'), setOf())?.message).toContain('db-0 is not up to date');
  expect(reason(podOf('new'), setOf())).toBeUndefined();
  expect(reason(podOf('old'))).toBeUndefined();
});

describe('a healthy member that would return with another template', () => {
  const [old, next] = ['old', 'new'].map((revision) => podOf(revision)) as [Pod, Pod];
  const reason = (others: Pod[], more: Partial<StopFacts> = {}) =>
    reasonOf('unproven-template', {
      set: setOf(),
      pod: old,
      next,
      pods: [old, ...others],
      nowMs: NOW_MS,
      ...more,
    });
  const STARTING = podOf('new', { ready: false });
  const STUCK = podOf('new', { ready: false, seconds: 600 });

  test('stops only if all members with that template work', () => {
    expect(reason([next, next])).toBeUndefined();
    expect(reason([next, STUCK])?.message).toContain('shop/db has not finished');
  });

  test('waits for a member that is starting, but not for one that is stuck', () => {
    expect(reason([STARTING])?.isTransient).toBe(true);
    expect(reason([STARTING, STUCK])?.isTransient).toBe(false);
  });

  test('keeps running if no member has that template, unless the strategy is OnDelete', () => {
    const set = setOf({ spec: { updateStrategy: { type: 'OnDelete' } } });
    expect(reason([])).toBeDefined();
    expect(reason([podOf('new', { owner: 'other' })])).toBeDefined();
    expect(reason([], { set })).toBeUndefined();
    expect(reason([STUCK], { set })).toBeDefined();
  });

  test('trusts a member that has crashed only after it has been ready for 30 seconds', () => {
    const restarted = (seconds: number) => podOf('new', { restarts: [0, 1], seconds });
    expect(reason([restarted(29)])).toBeDefined();
    expect(reason([restarted(30)])).toBeUndefined();
  });

  test.for<[string, Partial<StopFacts>]>([
    ['that keeps its template', { next: old, pods: [old, podOf('old', { ready: false })] }],
    ['that is broken already', { pod: podOf('old', { ready: false }) }],
    ['whose next pod is not known', { next: undefined }],
    ['of no set', { set: undefined }],
  ])('is no concern for a pod %s', ([, facts]) => {
    expect(reason([STUCK], facts)).toBeUndefined();
  });

  test('comes with the command that rolls back to its own revision', () => {
    const revisions = ['new', 'old'].map((name, at) => ({ metadata: { name }, revision: 8 - at }));
    expect(reason([STUCK], { revisions: revisions as never })?.remedy).toContain(
      '`kubectl rollout undo statefulset/db --to-revision=7 -n shop`',
    );
    expect(reason([STUCK], { set: setOf({ kind: 'OrdinalSet' }) })?.remedy).toContain(
      '`ordinal rollout undo ordinalset/db -n shop`',
    );
  });

  test('waits for a rollback that is under way, and advises no second one', () => {
    expect(reason([], { pod: next, next: old, pods: [next] })?.remedy).toBe(
      'let the rollback finish first',
    );
    expect(isRollback({ set: setOf(), pod: old })).toBe(false);
  });
});

describe('a member whose next pod reads a key of a Secret', () => {
  const valueFrom = { secretKeyRef: { name: 'login', key: 'password' } };
  const next = { spec: { containers: [{ env: [{ name: 'PASSWORD', valueFrom }] }] } } as Pod;
  const messageWith = (secret: object | null | undefined) =>
    reasonOf('missing-config', {
      pod: podOf('old'),
      next,
      configs: new Map(secret === undefined ? [] : [['Secret/login', secret]]),
    })?.message;

  test('keeps running if the Secret or the key is missing', () => {
    expect(messageWith(null)).toMatch(/^db-0 could not start .* Secret login, which does not/);
    expect(messageWith({ data: { user: '' } })).toContain('Secret login lacks the key password');
  });

  test('stops if the key exists, or if the Secret may not be read', () => {
    expect(messageWith({ data: { password: '' } })).toBeUndefined();
    expect(messageWith(undefined)).toBeUndefined();
  });
});

describe('a member on node a', () => {
  const nodeOf = (name: string, spec: object = {}) =>
    ({ metadata: { name, labels: { host: name } }, spec }) as unknown as Node;
  const tainted = (effect: string) => nodeOf('a', { taints: [{ key: 'repair', effect }] });
  const CORDONED = nodeOf('a', { unschedulable: true });
  function volumeOn(...values: string[]) {
    const matchExpressions = [{ key: 'host', operator: 'In', values }];
    const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
    return { spec: values.length > 0 ? { nodeAffinity } : {} } as PersistentVolume;
  }
  const reason = (nodes?: Node[], volumes: Record<string, PersistentVolume> = {}, spec = {}) =>
    reasonOf('no-node', {
      pod: { metadata: { name: 'db-0' }, spec: { nodeName: 'a', ...spec } } as Pod,
      nodes,
      volumes: new Map(Object.entries(volumes)),
    });

  test('stops if its own node would take it again, or if the nodes may not be read', () => {
    const other = nodeOf('b', { unschedulable: true });
    expect(reason([other, nodeOf('a')], { data: volumeOn('a') })).toBeUndefined();
    expect(reason([tainted('PreferNoSchedule')])).toBeUndefined();
    const tolerations = ['gpu', 'repair'].map((key) => ({ key, operator: 'Exists' }));
    expect(reason([tainted('NoSchedule')], {}, { tolerations })).toBeUndefined();
    expect(reason()).toBeUndefined();
  });

  test('keeps running if its node is cordoned or tainted, and no other node takes it', () => {
    expect(reason([CORDONED], { data: volumeOn() })).toMatchObject({
      message: expect.stringMatching(/no other node takes it, .* node a, which is cordoned/),
      remedy: 'run `kubectl uncordon a` first',
    });
    expect(reason([tainted('NoSchedule')])?.message).toContain('taint repair it does not tolerate');
    expect(reason([CORDONED, nodeOf('b')], {}, { nodeSelector: { host: 'a' } })).toBeDefined();
  });

  test('moves to another node only if that node reaches all its volumes', () => {
    const nodes = [nodeOf('b'), nodeOf('c'), CORDONED];
    expect(reason(nodes, { data: volumeOn('a', 'b'), share: volumeOn() })).toBeUndefined();
    expect(reason(nodes, { data: volumeOn('a') })?.message).toContain('PVC data is tied to node a');
    expect(reason(nodes, { data: volumeOn('a', 'b'), log: volumeOn('a', 'c') })?.message).toContain(
      'PVC log is tied',
    );
  });
});
