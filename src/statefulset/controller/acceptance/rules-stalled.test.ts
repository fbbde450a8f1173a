// What the controller does with a bad edit of an OrdinalSet, on a fake API under simulated time.
import { describe, expect, it } from 'vitest';
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import { statusError } from '../../../core/api/meta/status-error.ts';
import { ordinalSets, type AnySetSpec } from '../../../core/api/ordinal/any-set.ts';
import {
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  controllerRevisions,
} from '../../../core/api/resources.ts';
import { claimTemplate } from '../plan/testing/rules-test-kit.ts';
import { DEFAULT_OPTIONS } from '../plan/testing/set-builder.ts';
import { ordinalSetKind } from '../set-kind.ts';
import { namespace, useController } from '../testing/controller-test-kit.ts';

const gates = { featureGates: new Map<string, boolean>(), emulatedVersion: '1.36' } as const;
const kit = useController(DEFAULT_OPTIONS, ordinalSetKind(gates));

const stalled = () => findCondition(kit.set().status?.conditions, 'Stalled');
const progress = () => findCondition(kit.set().status?.conditions, 'Progressing');
const uids = () => kit.api.list(pods, namespace).map(({ metadata }) => metadata.uid);
const edit = (spec: Partial<AnySetSpec>) =>
  kit.change((set) => void Object.assign(set.spec!, spec));
const mainOf = (name: string) => kit.pod(name).spec!.containers[0]!;
const claimsOf = (name: string) =>
  kit.pod(name).spec?.volumes?.flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? []);

/** `mounts` maps the names of volumes to their paths. */
function templateWith(mounts: Record<string, string>, container: object = {}, pod: object = {}) {
  const volumeMounts = Object.entries(mounts).map(([name, mountPath]) => ({ name, mountPath }));
  const containers = [{ name: 'c', image: 'v1', volumeMounts, ...container }];
  return { metadata: { labels: { app: 'web' } }, spec: { containers, ...pod } };
}

const storage = (mounts: Record<string, string>) => ({
  template: templateWith(mounts),
  volumeClaimTemplates: Object.keys(mounts).map((name) => claimTemplate(name)),
});

const DATA = { data: '/data' };
const ZONED = { ordinals: [0], template: { spec: { nodeSelector: { zone: 'a' } } } };

async function start(spec: Partial<AnySetSpec> = {}) {
  await kit.create({ replicas: 2, podManagementPolicy: 'Parallel', ...storage(DATA), ...spec });
  await kit.ready('web-0', 'web-1');
  await bindClaims();
}

async function bindClaims() {
  for (const claim of kit.api.list(persistentVolumeClaims, namespace)) {
    const spec = { ...claim.spec, volumeName: nameOf(claim) };
    await kit.client.resource(persistentVolumeClaims).update({ ...claim, spec });
  }
  await kit.converge();
}

async function lose(name: string) {
  await kit.client.resource(pods).delete({ namespace, name }, { gracePeriodSeconds: 0 });
  await kit.pass(1500);
}

/** Leaves the set as version 0.1.0 would have: without a record of its accepted spec. */
async function forgetRecord() {
  const set = kit.set();
  const { accepted: _dropped, ...status } = set.status!;
  await kit.client.resource(ordinalSets).updateStatus({ ...set, status });
}

const isDryRun = ({ query }: { query?: object }) => JSON.stringify(query ?? {}).includes('dryRun');
const answerWith = (reason: 'Forbidden' | 'BadRequest', message: string) => {
  kit.api.beforeRequest = (request) => {
    if (isDryRun(request)) throw statusError(reason, message);
  };
};

const TOO_MUCH = templateWith(DATA, { image: 'v2', resources: { limits: { memory: '2GB' } } });
const UNQUOTED = { spec: { containers: [{ name: 'c', env: [{ name: 'PORT', value: 5432 }] }] } };

describe.each<[string, Partial<AnySetSpec>, string]>([
  [
    'a malformed quantity',
    { template: TOO_MUCH },
    'spec.template.spec.containers[0].resources.limits.memory: Invalid value: "2GB"',
  ],
  [
    'an unquoted number in an override',
    { overrides: [ZONED, { ordinals: [0], template: UNQUOTED }] },
    'spec.overrides[1]: spec.template.spec.containers[0].env[0].value: Invalid value: 5432: must be a string',
  ],
  [
    'a malformed size in an override',
    {
      overrides: [
        ZONED,
        {
          ordinals: [1],
          volumeClaimTemplates: [
            { metadata: { name: 'data' }, spec: { resources: { requests: { storage: '1GB' } } } },
          ],
        },
      ],
    },
    'Invalid value: "1GB"',
  ],
  [
    'a selector that does not match',
    { selector: { matchLabels: { app: 'other' } } },
    '`selector` does not match',
  ],
  [
    'OnDelete beside rollingUpdate',
    { updateStrategy: { type: 'OnDelete', rollingUpdate: { partition: 0 } } },
    'spec.updateStrategy.rollingUpdate',
  ],
  ['a renamed claim template', storage({ datadir: '/data' }), 'the empty volume "datadir"'],
  [
    'clusters that cannot be reached',
    { clusters: [{ context: 'a', ordinals: '0-1' }] },
    'spec.clusters',
  ],
])('OS-109: after an edit with %s', (_title, mistake, cause) => {
  it.each(['a running controller', 'a restarted controller', 'an upgraded controller'])(
    '%s recreates a lost pod as it was, and removes none',
    async (controller) => {
      await start({ minAvailable: 1, overrides: [ZONED] });
      const before = kit.pod('web-0');
      const [, other] = uids();
      const apply = () => edit({ ...mistake, replicas: 1 });
      if (controller === 'a running controller') await apply();
      else if (controller === 'a restarted controller') await apply().then(() => kit.restart());
      else await kit.restart(() => apply().then(forgetRecord));
      await kit.client.resource(podDisruptionBudgets).delete({ namespace, name: 'web' });
      await lose('web-0');

      expect(stalled()).toMatchObject({ status: 'True', message: expect.stringContaining(cause) });
      expect(kit.pod('web-0').spec).toEqual(before.spec);
      expect(kit.pod('web-0').metadata.labels).toEqual(before.metadata.labels);
      expect(uids()).toContain(other);
      expect(kit.set().status?.readyReplicas).toBe(1);
      expect(kit.api.get(podDisruptionBudgets, { namespace, name: 'web' })).toBeDefined();
    },
  );
});

it('OS-109: a corrected set continues, and a reverted one restarts no pod', async () => {
  await start();
  const before = uids();
  await edit({ template: TOO_MUCH });
  await edit({ template: templateWith(DATA) });
  expect([uids(), progress()?.reason]).toEqual([before, 'Complete']);
  await edit({ template: TOO_MUCH });
  await edit({ template: templateWith(DATA, { image: 'v2' }) });
  expect(mainOf('web-1').image).toBe('v2');
});

describe('OS-114: a stalled set', () => {
  const members = () => kit.podNames().toSorted().join().replaceAll('web-', '');
  const owners = () =>
    kit.api
      .list(persistentVolumeClaims, namespace)
      .map(({ metadata }) => metadata.ownerReferences?.[0]?.kind);
  const retention = (policy: string) => ({
    persistentVolumeClaimRetentionPolicy: { whenDeleted: policy, whenScaled: policy },
  });

  /** Stores an edit with the status that a build without `lastEdit` wrote, and upgrades that. */
  const upgradeAfter = (
    spec: Partial<AnySetSpec>,
    record: { runs: number; refusedReplicas: number },
  ) =>
    kit.restart(async () => {
      await edit({ template: TOO_MUCH, ...spec });
      const { status, metadata } = kit.set();
      const { runs: replicas, refusedReplicas } = record;
      const before = status!.accepted!;
      const accepted = { ...before, spec: { ...before.spec, replicas }, refusedReplicas };
      const observed = { ...status!, accepted, observedGeneration: metadata.generation };
      await kit.client.resource(ordinalSets).updateStatus({ ...kit.set(), status: observed });
    });

  it('obeys later changes of replicas and of ordinals.offline in both directions', async () => {
    await start();
    await edit({ template: TOO_MUCH });
    for (const [change, expected] of [
      [{ replicas: 3 }, '0,1,2'],
      [{ replicas: 2 }, '0,1'],
      [{ ordinals: { offline: [0] } }, '1'],
      [{ ordinals: { offline: [1] } }, '0'],
      [{ replicas: 0 }, ''],
      [{ replicas: 2, ordinals: {} }, '0,1'],
    ] satisfies [Partial<AnySetSpec>, string][]) {
      await kit.restart(() => edit(change));
      expect(members()).toBe(expected);
    }
    expect([mainOf('web-1').image, stalled()?.status]).toEqual(['v1', 'True']);
  });

  it('holds back the scaling that comes with a first or a second bad edit', async () => {
    await start();
    await edit({ template: TOO_MUCH, replicas: 3, ordinals: { offline: [0] } });
    expect(members()).toBe('0,1');
    await edit({ template: templateWith({ typo: '/data' }), replicas: 1 });
    await edit({ minReadySeconds: 1 });
    expect(members()).toBe('0,1');
    await edit({ replicas: 3 });
    expect(members()).toBe('0,1,2');
  });

  it.each([
    [1, '0,1'],
    [3, '0,1,2'],
  ])(
    'only adds members if the controller has missed both the bad edit and the scaling to %i',
    async (replicas, expected) => {
      await start();
      await kit.restart(() => edit({ template: TOO_MUCH }).then(() => edit({ replicas })));
      expect(members()).toBe(expected);
    },
  );

  it('keeps its quorum when a member is taken offline', async () => {
    await start({ minAvailable: 1 });
    await edit({ template: TOO_MUCH });
    await kit.phase('web-0', 'Running');
    await edit({ ordinals: { offline: [1] } });
    expect(members()).toBe('0,1');
  });

  it.each<[string, Partial<AnySetSpec>, Parameters<typeof upgradeAfter>[1]]>([
    ['ignored', { replicas: 1 }, { runs: 2, refusedReplicas: 2 }],
    ['ignored after a scale-up', { replicas: 1 }, { runs: 2, refusedReplicas: 1 }],
    [
      'ignored in ordinals.offline',
      { ordinals: { offline: [1] } },
      { runs: 2, refusedReplicas: 2 },
    ],
    ['accepted and then halted', { replicas: 1 }, { runs: 1, refusedReplicas: 1 }],
  ])(
    'holds a scale-down that an earlier build has %s, until it is scaled again',
    async (_title, spec, record) => {
      await start();
      const before = uids();
      await upgradeAfter(spec, record);
      await edit({ minReadySeconds: 1 });
      await kit.restart();
      expect(uids()).toEqual(before);
      await edit({ replicas: 0 });
      expect(members()).toBe('');
    },
  );

  it('carries out a held scale-down when the stall ends', async () => {
    await start();
    await upgradeAfter({ replicas: 1 }, { runs: 2, refusedReplicas: 2 });
    await edit({ template: templateWith(DATA) });
    expect(members()).toBe('0');
  });

  it('deletes no PVC in a scale-down, and obeys Retain also for members that are down', async () => {
    await start({ ...retention('Delete'), podManagementPolicy: 'OrderedReady' });
    await edit({ template: TOO_MUCH });
    await edit({ replicas: 1 });
    expect([members(), owners()]).toEqual(['0', ['OrdinalSet', 'OrdinalSet']]);
    await kit.phase('web-0', 'Running');
    await edit(retention('Retain'));
    expect(owners()).toEqual([undefined, undefined]);
  });

  it('deletes no PVC when it is scaled to zero while its new pods are refused', async () => {
    await start(retention('Delete'));
    answerWith('Forbidden', 'violates PodSecurity');
    await edit({ template: templateWith(DATA, { image: 'v2' }) });
    await edit({ replicas: 0 });
    expect([members(), owners()]).toEqual(['', ['OrdinalSet', 'OrdinalSet']]);
  });

  it('keeps the PVCs of the members that it has removed, also after the stall', async () => {
    await start({
      ...retention('Delete'),
      leader: { selector: { matchLabels: { role: 'primary' } } },
    });
    await kit.patchPod('web-0', { metadata: { labels: { role: 'primary' } } });
    await edit({ template: TOO_MUCH });
    await edit({ replicas: 1 });
    await edit({ template: templateWith(DATA) });
    expect([stalled()?.status, members(), owners()]).toEqual([
      'False',
      '0',
      ['OrdinalSet', 'OrdinalSet'],
    ]);
  });

  it('does not obey a change to Delete', async () => {
    await start();
    await edit({ template: TOO_MUCH });
    await edit(retention('Delete'));
    expect(owners()).toEqual([undefined, undefined]);
  });
});

it.each([1, 0])(
  'OS-337: paused members keep their revisions across a scale-down to %i',
  async (replicas) => {
    await start();
    await edit({ template: templateWith(DATA, { image: 'v2' }) });
    await edit({ paused: true });
    await kit.ready('web-1');
    await edit({ replicas });
    await kit.pass(2000);
    await edit({ replicas: 2 });
    expect([mainOf('web-0').image, mainOf('web-1').image]).toEqual(['v1', 'v2']);
  },
);

it('OS-109: a bad edit during a rollout halts it, and each lost pod keeps its revision', async () => {
  await start();
  await edit({ template: templateWith(DATA, { image: 'v2' }) });
  await edit({ template: TOO_MUCH });
  await kit.ready('web-1');
  await lose('web-0');
  await lose('web-1');
  expect([mainOf('web-0').image, mainOf('web-1').image]).toEqual(['v1', 'v2']);
});

describe('OS-110: an edit that changes the volumes', () => {
  const inPlace = (name: string, path: string, source: object = { emptyDir: {} }) => ({
    template: templateWith({ [name]: path }, {}, { volumes: [{ name, ...source }] }),
    volumeClaimTemplates: [],
  });
  const overridden = {
    spec: {
      containers: [{ name: 'c', volumeMounts: [{ name: 'tmp', mountPath: '/data' }] }],
      volumes: [{ name: 'tmp', emptyDir: {} }],
    },
  };

  it.each<[string, Partial<AnySetSpec>]>([
    ['renames the claim template', storage({ datadir: '/data/' })],
    ['renames it and moves its mount', storage({ datadir: '/var/lib/db' })],
    ['puts an emptyDir in its place', inPlace('data', '/data')],
    ['puts a hostPath in its place', inPlace('data', '/data', { hostPath: { path: '/srv' } })],
    [
      'puts another PVC in its place',
      inPlace('own', '/data', { persistentVolumeClaim: { claimName: 'own' } }),
    ],
    [
      'gives all members the PVC of one',
      inPlace('own', '/data', { persistentVolumeClaim: { claimName: 'data-web-0' } }),
    ],
    ['drops the last claim template with its mount', storage({})],
    ['puts an emptyDir above it', inPlace('scratch', '/')],
    [
      'mounts an emptyDir there for one member',
      { overrides: [{ ordinals: [1], template: overridden }] },
    ],
  ])('is stalled if it %s, until the annotation in the message is set', async (_title, change) => {
    await start();
    const before = uids();
    await edit(change);
    expect(uids()).toEqual(before);
    const [, key = '', value = ''] =
      /annotation (\S+)=([\w:,]+)/.exec(stalled()?.message ?? '') ?? [];
    await kit.change(({ metadata }) => void (metadata.annotations = { [key]: value }));
    expect([stalled()?.status, progress()?.reason]).toEqual(['False', 'Updating']);
    expect(uids()).not.toContain(before[1]);
  });

  it('is stalled while the PVCs are still Pending, as after a restore', async () => {
    await kit.create({ replicas: 1, ...storage(DATA) });
    await edit(storage({ datadir: '/data' }));
    expect(stalled()?.message).toContain('=data:datadir');
  });

  it('stays stalled if the revisions are deleted', async () => {
    await start();
    const before = uids();
    await edit(storage({ datadir: '/data' }));
    const name = kit.set().status!.accepted!.revision;
    await kit.restart(() => kit.client.resource(controllerRevisions).delete({ namespace, name }));
    expect([stalled()?.status, uids()]).toEqual(['True', before]);
  });

  it('is stalled although the annotation of an earlier edit names the same claim template', async () => {
    await start();
    const annotations = { 'apps.ordinal.dev/accept-empty-volumes': 'data:scratch' };
    await kit.change(({ metadata }) => void (metadata.annotations = annotations));
    await edit(storage({ datadir: '/data' }));
    expect(stalled()?.message).toContain('=data:datadir');
  });

  it('can add a volume, remove it with a warning, and reuse its PVCs later without stalling the set', async () => {
    await start();
    const roll = async (spec: Partial<AnySetSpec>) => {
      await edit(spec);
      await kit.ready('web-1', 'web-0');
      await bindClaims();
      return claimsOf('web-0');
    };
    expect(await roll(storage({ ...DATA, wal: '/data/wal' }))).toEqual(['data-web-0', 'wal-web-0']);
    expect(await roll(storage(DATA))).toEqual(['data-web-0']);
    expect(await kit.eventTexts()).toContainEqual(
      expect.stringMatching(/^VolumeRemoved: .* wal\./),
    );
    expect(await roll(storage({ wal: '/data' }))).toEqual(['wal-web-0']);
  });

  it('gives a lost pod of the old revision the PVC of a removed claim template', async () => {
    await start(storage({ ...DATA, wal: '/wal' }));
    await edit({ ...storage(DATA), paused: true });
    await lose('web-0');
    expect(claimsOf('web-0')).toEqual(['data-web-0', 'wal-web-0']);
  });
});

describe('OS-607: the dry run of a replacement pod', () => {
  const NEXT = { template: templateWith(DATA, { image: 'v2' }), overrides: [ZONED] };

  it('if refused, keeps healthy pods, recreates lost pods with the old spec, and is retried', async () => {
    await start();
    const [, before] = uids();
    answerWith('Forbidden', 'violates PodSecurity "restricted:latest"');
    await edit(NEXT);
    await lose('web-0');
    expect(stalled()).toMatchObject({
      reason: 'UpdateRefused',
      message: expect.stringContaining('PodSecurity'),
    });
    expect(uids()).toContain(before);
    expect([mainOf('web-0').image, kit.pod('web-0').spec?.nodeSelector]).toEqual(['v1', undefined]);
    await kit.ready('web-0');
    kit.api.beforeRequest = () => {};
    await kit.pass(10_000);
    expect(mainOf('web-1').image).toBe('v2');
  });

  it('waits without stalling for a ServiceAccount that is applied later', async () => {
    await start();
    answerWith(
      'Forbidden',
      'error looking up service account shop/db: serviceaccount "db" not found',
    );
    await edit(NEXT);
    expect([progress()?.reason, stalled()?.status, mainOf('web-1').image]).toEqual([
      'UpdateDelayed',
      'False',
      'v1',
    ]);
  });

  it.each([
    ['Forbidden', 'exceeded quota: pods, requested: pods=1, used: pods=2, limited: pods=2'],
    ['BadRequest', 'admission webhook "a.example" does not support dry run'],
  ] as const)('does not block the rollout if the answer is %s: %s', async (reason, message) => {
    await start();
    answerWith(reason, message);
    await edit(NEXT);
    expect(mainOf('web-1').image).toBe('v2');
  });

  it('is made once for each distinct pod spec, and not for scaling', async () => {
    await start({ replicas: 4 });
    await edit({ replicas: 5 });
    await edit(NEXT);
    await kit.pass(5000);
    expect(kit.api.requests.filter(isDryRun)).toHaveLength(2);
  });
});

it('OS-103: a member that has lost its selector label gets it back without a restart', async () => {
  await start();
  const before = uids();
  await kit.patchPod('web-0', { metadata: { labels: { app: null, role: 'primary' } } });
  expect(kit.pod('web-0').metadata.labels).toMatchObject({ app: 'web', role: 'primary' });
  expect(uids()).toEqual(before);
});
