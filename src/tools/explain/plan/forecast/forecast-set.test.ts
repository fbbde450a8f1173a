import { describe, expect, it } from 'vitest';
import { buildNode } from '../../../../cluster/controllers/scheduler/plan/cluster.fixture.ts';
import type { Pod, StatefulSet, StatefulSetSpec } from '../../../../core/api/generated/types.ts';
import { deepFreeze } from '../../../../core/api/meta/object.ts';
import { withoutTemplate } from '../../../../core/api/ordinal/accepted-spec.ts';
import type { AnyRollingUpdate } from '../../../../core/api/ordinal/any-set.ts';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { concernText } from '../../../../core/base/pure/warning.ts';
import { volumesWithClaims } from '../../../../statefulset/controller/plan/claims.ts';
import { revisionData } from '../../../../statefulset/controller/plan/revisions.ts';
import {
  buildSetWithClaims,
  claimTemplate,
} from '../../../../statefulset/controller/plan/testing/rules-test-kit.ts';
import {
  buildSet,
  NEW_REVISION,
  NOW_MS,
} from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { writeForecast, writeStep } from '../../written.ts';
import { kubectl } from '../command.ts';
import { buildFacts, memberOf, withObservedStatus } from '../facts.fixture.ts';
import type { ClusterFacts } from '../facts.ts';
import { explainRefusal } from '../sets/explain-creation.ts';
import { forecastSet } from './forecast-set.ts';

const SECOND_MS = 1000;

/** Ready pods that took 20 s to start; the one before stopped within 5 s. */
function readyPods(set: StatefulSet, count = set.spec?.replicas ?? 0): Pod[] {
  return Array.from({ length: count }, (_, ordinal) => {
    const pod = memberOf(set, ordinal, { spec: { volumes: volumesWithClaims(set, ordinal, []) } });
    const creationTimestamp = formatTime(NOW_MS - 3600 * SECOND_MS - 20 * SECOND_MS);
    return { ...pod, metadata: { ...pod.metadata, creationTimestamp } };
  });
}

const killed = {
  apiVersion: 'v1',
  kind: 'Event',
  metadata: {},
  involvedObject: { kind: 'Pod', name: 'web-0', uid: 'before' },
  reason: 'Killing',
  lastTimestamp: formatTime(NOW_MS - 3625 * SECOND_MS),
};

function forecast(
  live: StatefulSet,
  spec: Partial<StatefulSetSpec>,
  parts: Partial<ClusterFacts> = {},
) {
  const wanted = { ...live, spec: { ...live.spec, ...spec } } as StatefulSet;
  const metadata = { name: 'web-new', labels: { app: 'web' } };
  const revisions = [{ ...NEW_REVISION, metadata, data: revisionData(live) }];
  const facts = buildFacts({ pods: readyPods(live), events: [killed], revisions, ...parts });
  return writeForecast(forecastSet(deepFreeze({ live, wanted }), deepFreeze(facts)), writeStep);
}

const NEXT = {
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ name: 'c', image: 'b' }] },
};
const web = withObservedStatus(buildSet());

describe('forecast steps', () => {
  it('of an update start at the highest ordinal, and each takes as long as earlier pod starts', () => {
    const { rollout, fields } = forecast(web, { template: NEXT });
    expect(fields).toEqual([
      { field: 'spec.template.spec.containers[c].image', from: 'nginx', to: 'b' },
    ]);
    expect(rollout.steps).toEqual(
      [2, 1, 0].map((ordinal, index) => ({
        pod: `web-${ordinal}`,
        does: 'restart',
        atMs: index * 25 * SECOND_MS,
        turn: index,
        takesMs: 25 * SECOND_MS,
      })),
    );
    expect(rollout).toMatchObject({ leastAvailable: 2, takesMs: 75 * SECOND_MS, stuck: [] });
  });

  it('are estimated from pod start times, excluding any later downtime', () => {
    const pods = readyPods(web).map((pod, ordinal) => {
      const creationTimestamp = formatTime(NOW_MS - 86_400 * SECOND_MS);
      return ordinal === 0 ? pod : { ...pod, metadata: { ...pod.metadata, creationTimestamp } };
    });
    const takes = (parts: Partial<ClusterFacts>) =>
      forecast(web, { template: NEXT }, { pods, ...parts }).rollout.steps[0]?.takesMs;
    expect(takes({ pods: pods.slice(0, 2) })).toBe(20 * SECOND_MS); // of the missing web-2
    const lastTransitionTime = formatTime(NOW_MS - 3600 * SECOND_MS);
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime }];
    const node = buildNode('a');
    expect(takes({ nodes: [{ ...node, status: { ...node.status, conditions } }] })).toBeUndefined();
  });

  it('wait for minReadySeconds between two pods', () => {
    const set = withObservedStatus(buildSet({ minReadySeconds: 60 }));
    const starts = forecast(set, { template: NEXT }).rollout.steps.map(({ atMs }) => atMs);
    expect(starts).toEqual([0, 85 * SECOND_MS, 170 * SECOND_MS]);
  });

  it('of scaling name the new PVCs, and what happens to those of removed pods', () => {
    const set = withObservedStatus(buildSetWithClaims());
    const up = forecast(set, { replicas: 4 });
    expect(up.rollout.steps).toMatchObject([{ pod: 'web-3', does: 'start' }]);
    expect(up.rollout.newClaims).toContain('data-web-3');
    const down = forecast(set, { replicas: 2 }, { claims: undefined });
    expect(down.rollout.steps).toMatchObject([{ pod: 'web-2', does: 'end' }]);
    expect(down.notes).toEqual(['The PVCs of the removed pods are retained, with their data.']);
  });

  it.each([
    [{ offline: [2] }, false],
    [{ removed: [2] }, true],
    [{ start: 1 }, true],
  ])('of the ordinals %j warn that PVCs are deleted: %s', (ordinals, warns) => {
    const set = withObservedStatus({ ...buildSetWithClaims(), kind: 'OrdinalSet' } as never);
    const persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete' };
    const spec = { ordinals, persistentVolumeClaimRetentionPolicy } as never;
    const { losses } = forecast(set, spec, { claims: undefined });
    expect(/PVC data-web-\d in shop is deleted/.test(losses.map(concernText).join())).toBe(warns);
  });

  it('include a surge member with maxSurge, so that all members stay available', () => {
    const rollingUpdate: AnyRollingUpdate = { partition: 0, maxSurge: 1, group: { name: 'zones' } };
    const set = withObservedStatus(
      buildSet({ updateStrategy: { type: 'RollingUpdate', rollingUpdate } }),
    );
    const { rollout, notes } = forecast({ ...set, kind: 'OrdinalSet' }, { template: NEXT });
    expect(rollout.steps.map(({ pod, does }) => `${pod} ${does}`)).toEqual([
      'web-3 start',
      'web-2 restart',
      'web-1 restart',
      'web-0 restart',
      'web-3 end',
    ]);
    expect(rollout.leastAvailable).toBe(3);
    expect(notes).toEqual(['The update waits for its turn in the rollout group zones.']);
  });

  it.each([
    [{ selector: { matchLabels: { role: 'primary' } } }, ['web-1 0', 'web-2 0', 'web-0 0']],
    [undefined, ['web-2 0', 'web-1 1', 'web-0 2']],
  ])('of a stop with the leader %j have the turns %j', (leader, turns) => {
    const set = withObservedStatus({ ...buildSet({ leader } as never), kind: 'OrdinalSet' });
    const pods = readyPods(set);
    pods[1]!.metadata.labels = { ...pods[1]!.metadata.labels, role: 'primary' };
    const { rollout } = forecast(set, { stopped: true } as never, { pods });
    expect(rollout.steps.map(({ pod, turn }) => `${pod} ${turn}`)).toEqual(turns);
  });

  it('warn when another set has PVCs with the same names', () => {
    const other = buildSetWithClaims();
    other.metadata = { ...other.metadata, name: 'a-web', uid: 'other' };
    const set = buildSet({ volumeClaimTemplates: [claimTemplate('data-a')] });
    const volumes = volumesWithClaims(other, 0, []);
    const pod = memberOf(other, 0, { spec: { containers: [], volumes } });
    const { notes } = forecast(withObservedStatus(set), {}, { pods: [pod] });
    expect(notes[0]).toContain('The pods of a-web use PVCs with the same names');
  });

  it('end at a partition, under OnDelete and at a pod that is broken', () => {
    const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { partition: 2 } };
    const parted = forecast(withObservedStatus(buildSet({ updateStrategy })), { template: NEXT });
    expect(parted.rollout.steps.map(({ pod }) => pod)).toEqual(['web-2']);
    expect(parted.rollout.stuck[0]?.how).toContain('web-0…1: partition 2');

    const byHand = withObservedStatus(buildSet({ updateStrategy: { type: 'OnDelete' } }));
    expect(forecast(byHand, { template: NEXT }).rollout).toMatchObject({
      steps: [],
      stuck: [{ commands: ['kubectl delete pod/web-2 -n shop'] }],
    });

    const broken = memberOf(web, 2, {
      state: 'unready',
      status: {
        containerStatuses: [
          {
            name: 'c',
            image: 'nginx',
            imageID: '',
            ready: false,
            restartCount: 3,
            state: { waiting: { reason: 'ImagePullBackOff' } },
          },
        ],
      },
    });
    const pods = [...readyPods(web, 2), broken];
    expect(forecast(web, { template: NEXT }, { pods }).rollout).toMatchObject({
      steps: [],
      stuck: [{ commands: ['kubectl delete pod/web-2 -n shop'] }],
    });

    // OS-301: during a pause, the deleted pod would return as it is.
    for (const type of ['OnDelete', 'Recreate']) {
      const spec = { ...web.spec!, paused: true, updateStrategy: { type } };
      const paused = { ...web, kind: 'OrdinalSet', spec };
      expect(forecast(paused, { template: NEXT }, { pods }).rollout).toMatchObject({
        steps: [],
        stuck: [{ commands: ['ordinal why pod/web-2 -n shop'] }],
      });
    }
  });
});

it('the forecast stops at an updated pod that fits on no node, and reports the reason', () => {
  const resources = { requests: { cpu: '100' } };
  const template = { ...NEXT, spec: { containers: [{ name: 'c', image: 'b', resources }] } };
  const { rollout } = forecast(web, { template });
  expect(rollout.steps).toEqual([{ pod: 'web-2', does: 'restart', atMs: 0, turn: 0 }]);
  expect(rollout).toMatchObject({ reachesEnd: false, leastAvailable: 2 });
  expect(rollout.stuck[0]?.how).toContain(
    'web-2 cannot be scheduled: none of 2 nodes fits: a, b lack cpu',
  );
});

describe('immutable fields', () => {
  it('get a workaround that never deletes a set together with the PVCs that it owns', () => {
    const persistentVolumeClaimRetentionPolicy = { whenDeleted: 'Delete' };
    const owning = { ...web, spec: { ...web.spec, persistentVolumeClaimRetentionPolicy } };
    const selector = { matchExpressions: [{ key: 'app', operator: 'Exists' }] };
    const { wayAround, rollout } = forecast(owning as StatefulSet, { selector });
    expect(wayAround.flatMap(({ commands }) => commands)).toEqual([
      'kubectl delete statefulset/web --cascade=orphan --ignore-not-found -n shop',
      'kubectl delete pod web-0 web-1 web-2 --ignore-not-found -n shop',
      'kubectl apply -f MANIFEST -n shop',
    ]);
    expect(rollout.leastAvailable).toBe(0);
  });

  it('get the commands that recreate the set around its running pods', () => {
    const { immutable, wayAround, rollout } = forecast(web, { serviceName: 'other' });
    expect(immutable).toEqual(['spec.serviceName']);
    expect(wayAround.flatMap(({ commands }) => commands)).toEqual([
      'kubectl delete statefulset/web --cascade=orphan --ignore-not-found -n shop',
      'kubectl apply -f MANIFEST -n shop',
    ]);
    expect(rollout).toMatchObject({ leastAvailable: 3 });
  });

  it('get a workaround that relabels the pods for a new selector, so that they roll one at a time', () => {
    const labels = { app: 'new' };
    const selected = { selector: { matchLabels: labels }, template: { metadata: { labels } } };
    const { rollout } = forecast(web, selected);
    expect(rollout.steps.map(({ pod }) => pod)).toEqual(['web-2', 'web-1', 'web-0']);
    expect(rollout.leastAvailable).toBe(2);
  });

  it.each([
    ['--cascade=orphan', 3],
    ['--cascade=foreground', 0],
  ])(
    'are forecast with the availability that results from deleting the set with %s',
    (cascade, leastAvailable) => {
      const wanted = { ...web, spec: { ...web.spec, serviceName: 'other' } } as StatefulSet;
      const given = [{ how: '', commands: [kubectl('delete', web, cascade)] }];
      const revisions = [
        {
          ...NEW_REVISION,
          metadata: { name: 'web-new', labels: { app: 'web' } },
          data: revisionData(web),
        },
      ];
      const facts = buildFacts({ pods: readyPods(web), revisions });
      expect(forecastSet({ live: web, wanted, given }, facts)).toMatchObject({
        wayAround: [],
        rollout: { leastAvailable },
      });
    },
  );

  it('get `expand` and no deletion for a larger size', () => {
    const set = withObservedStatus(buildSetWithClaims());
    const [template] = set.spec?.volumeClaimTemplates ?? [];
    const ofSize = (storage: string) =>
      [
        { ...template, spec: { ...template?.spec, resources: { requests: { storage } } } },
      ] as StatefulSetSpec['volumeClaimTemplates'];
    const wayTo = (storage: string) =>
      forecast(set, { volumeClaimTemplates: ofSize(storage) }, { claims: undefined });
    const commands = wayTo('2Gi').wayAround.flatMap((step) => step.commands);
    expect(commands.join()).toMatch(/^[^,]* expand statefulset\/web 2Gi -n shop,kubectl apply/);
    expect(wayTo('1Mi').wayAround[0]?.how).toMatch(/cannot shrink.*is replaced, gets only 1Mi/);
  });
});

it.each([
  ['OrderedReady', [0, 1, 2]],
  ['Parallel', [0, 0, 0]],
])(
  'the forecast for a new %s set starts its pods in the batches %j',
  (podManagementPolicy, turns) => {
    const wanted = { ...web, spec: { ...web.spec, podManagementPolicy } } as StatefulSet;
    const { steps } = forecastSet({ live: undefined, wanted }, buildFacts({ pods: [] })).rollout;
    expect(steps.map(({ turn }) => turn)).toEqual(turns);
  },
);

it('the forecast notes if pods would restart only because their labels or annotations change', () => {
  const metadata = { labels: { app: 'web' }, annotations: { checksum: 'x' } };
  const template = { ...web.spec?.template, metadata };
  expect(forecast(web, { template }).notes[0]).toContain(
    'only because their labels or annotations change',
  );
});

describe('of an OrdinalSet', () => {
  const ordinal = (set: StatefulSet) => {
    const accepted = { generation: 1, revision: 'web-new', spec: withoutTemplate(set.spec) };
    return { ...set, kind: 'OrdinalSet', status: set.status && { ...set.status, accepted } };
  };
  const withSize = (set: StatefulSet, storage: string) => ({
    volumeClaimTemplates: (set.spec?.volumeClaimTemplates ?? []).map((template) => ({
      ...template,
      spec: { ...template.spec, resources: { requests: { storage } } },
    })),
  });
  const set = ordinal(withObservedStatus(buildSetWithClaims()));
  const claims = [0, 1, 2].map((index) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: `data-web-${index}` },
    spec: { storageClassName: 'local', resources: { requests: { storage: '1Gi' } } },
    status: { phase: 'Bound', capacity: { storage: '1Gi' } },
  }));

  it('the forecast allows any field to change, and expands the PVCs', () => {
    const change = { ...withSize(set, '2Gi'), serviceName: 'other' };
    const { immutable, wayAround, rollout } = forecast(set, change, { claims });
    expect({ immutable, wayAround }).toEqual({ immutable: [], wayAround: [] });
    expect(rollout.grownClaims).toEqual(['data-web-0', 'data-web-1', 'data-web-2']);
    expect(rollout).toMatchObject({ leastAvailable: 2, reachesEnd: true });
  });

  it('the forecast completes an update of a set that keeps its quorum', () => {
    const change = { minAvailable: 2, template: { spec: { containers: [{ name: 'c' }] } } };
    const { rollout } = forecast(set, change as object, { claims });
    expect(rollout.steps.map(({ pod }) => pod)).toEqual(['web-2', 'web-1', 'web-0']);
    expect(rollout).toMatchObject({ leastAvailable: 2, reachesEnd: true });
  });

  it('OS-315: the forecast resizes members in place if their node has enough capacity', () => {
    const specOf = (cpu: string) => ({
      updateStrategy: {
        type: 'RollingUpdate',
        rollingUpdate: { partition: 0, podUpdatePolicy: 'InPlaceIfPossible' },
      },
      template: {
        metadata: { labels: { app: 'web' } },
        spec: { containers: [{ name: 'c', image: 'a', resources: { requests: { cpu } } }] },
      },
    });
    const live = ordinal(withObservedStatus(buildSet(specOf('1'))));
    const pods = readyPods(live).map((pod) => ({
      ...pod,
      metadata: { ...pod.metadata, generation: 1 },
      spec: { ...pod.spec, containers: specOf('1').template.spec.containers },
      status: { ...pod.status, observedGeneration: 1 },
    }));
    const { rollout } = forecast(live, specOf('1200m'), { pods });
    expect(rollout.steps.map(({ pod, does }) => `${pod} ${does}`)).toEqual([
      'web-2 resize',
      'web-1 resize',
      'web-0 resize',
    ]);
    expect(rollout).toMatchObject({ leastAvailable: 3, takesMs: 0, reachesEnd: true });
    // More than the whole node has is tried by a restart, which costs a member.
    const tooLarge = forecast(live, specOf('100'), { pods }).rollout;
    expect(tooLarge.steps).toMatchObject([{ pod: 'web-2', does: 'restart' }]);
    expect(tooLarge).toMatchObject({ leastAvailable: 2, reachesEnd: false });
    expect(tooLarge.stuck[0]?.how).toContain('web-2 cannot be scheduled');
  });

  it('the forecast restarts members to move their volumes to another StorageClass', () => {
    const templates = withSize(set, '1Gi').volumeClaimTemplates.map((template) => ({
      ...template,
      spec: { ...template.spec, storageClassName: 'fast' },
    }));
    const change = { volumeMigration: {}, volumeClaimTemplates: templates };
    const unmigrated = forecast(set, { volumeClaimTemplates: templates }, { claims });
    expect(unmigrated.notes).toEqual([expect.stringContaining('applies only to new PVCs')]);
    const { rollout, notes } = forecast(set, change, { claims });
    expect(notes).toEqual([]);
    expect(rollout.migratedClaims).toEqual(['data-web-2', 'data-web-1', 'data-web-0']);
    expect(rollout).toMatchObject({ leastAvailable: 2, reachesEnd: true });
  });

  it('the forecast leaves PVCs unchanged if they would shrink, or their class does not allow expansion', () => {
    const storageClasses = [
      { apiVersion: 'v1', kind: 'StorageClass', metadata: { name: 'local' }, provisioner: 'p' },
    ];
    const grown = forecast(set, withSize(set, '2Gi'), { claims, storageClasses });
    expect(grown.rollout.grownClaims).toEqual([]);
    expect(grown.notes[0]).toContain('Its storage class local does not set allowVolumeExpansion');
    expect(forecast(set, withSize(set, '1Mi'), { claims }).notes[0]).toContain('cannot shrink');
  });

  it('the forecast notes that hooks run, and does not wait for them', () => {
    const hooks = { leave: { command: ['true'] } };
    const { rollout } = forecast(ordinal(web), { replicas: 2, hooks } as Partial<StatefulSetSpec>);
    expect(rollout).toMatchObject({ steps: [{ pod: 'web-2', does: 'end' }], runsHooks: true });
  });

  it('OS-103: a new selector replaces the members one at a time', () => {
    const labels = { app: 'new' };
    const selected = { selector: { matchLabels: labels }, template: { metadata: { labels } } };
    const { rollout } = forecast(ordinal(web), selected);
    expect(rollout.steps.map(({ pod }) => pod)).toEqual(['web-2', 'web-1', 'web-0']);
    expect(rollout).toMatchObject({ reachesEnd: true, leastAvailable: 2, stuck: [] });
  });
});

it('SS-122: a set whose name is too long is forecast to get no pods, and why advises a shorter name', () => {
  const set = buildSet();
  const wanted = { ...set, metadata: { ...set.metadata, name: 'a'.repeat(55) } };
  const { steps, stuck } = forecastSet({ live: undefined, wanted }, buildFacts({})).rollout;
  expect(steps).toEqual([]);
  expect(stuck[0]?.how).toMatch(/too long.*at most 52/);
  const refusal = 'metadata.labels: Invalid value: must be no more than 63 bytes';
  expect(explainRefusal(wanted, refusal, undefined).opens[0]?.how).toMatch(/shorter name/);
  expect(explainRefusal(set, refusal, undefined).opens[0]?.how).toMatch(/change the template/);
});

it('reports the loss of PVCs when a new set adopts more orphaned pods than it wants', () => {
  const lossesWith = (replicas: number, whenScaled: string) => {
    const persistentVolumeClaimRetentionPolicy = { whenScaled };
    const volumeClaimTemplates = [claimTemplate('data')];
    const wanted = buildSet({
      replicas,
      volumeClaimTemplates,
      persistentVolumeClaimRetentionPolicy,
    });
    const pods = readyPods(wanted, 3).map((pod) => ({
      ...pod,
      metadata: { ...pod.metadata, ownerReferences: [] },
    }));
    return forecastSet({ live: undefined, wanted }, buildFacts({ pods, claims: undefined })).losses
      .length;
  };
  expect([lossesWith(1, 'Delete'), lossesWith(3, 'Delete'), lossesWith(1, 'Retain')]).toEqual([
    2, 0, 0,
  ]);
});

describe('a set that cannot be forecast', () => {
  const big = (replicas: number, whenScaled: string) =>
    withObservedStatus(
      buildSet({
        replicas,
        volumeClaimTemplates: [claimTemplate('data')],
        persistentVolumeClaimRetentionPolicy: { whenScaled },
      }),
    );
  const forecastOf = (replicas: number, whenScaled: string, claims: object[] = []) =>
    forecastSet(
      { live: big(6000, whenScaled), wanted: big(replicas, whenScaled) },
      buildFacts({ claims: claims as never }),
    );

  it.each([
    [5999, 'Delete', 1],
    [5999, 'Retain', 0],
    [6001, 'Delete', 0],
  ])(
    'and gets %i members with whenScaled: %s has %i possible losses',
    (replicas, policy, length) => {
      const { losses, rollout } = forecastOf(replicas, policy);
      expect(losses).toHaveLength(length);
      expect(rollout.stuck[0]?.how).toContain('there is no forecast');
    },
  );

  it('may lose a PVC that is terminating', () => {
    const metadata = { name: 'data-web-7', deletionTimestamp: formatTime(NOW_MS) };
    expect(forecastOf(6000, 'Retain', [{ metadata }]).losses[0]?.message).toContain('data-web-7');
  });
});

describe('a new pod that needs a Secret', () => {
  const envFrom = [{ secretRef: { name: 'password' } }];
  const template = { ...NEXT, spec: { containers: [{ name: 'c', image: 'b', envFrom }] } };
  const rolloutWith = (...entries: [string, boolean][]) =>
    forecast(web, { template }, { exists: new Map(entries) }).rollout;

  it('ends the rollout if that is missing', () => {
    const { steps, reachesEnd, stuck } = rolloutWith(['Secret/shop/password', false]);
    expect({ pods: steps.map(({ pod }) => pod), reachesEnd }).toEqual({
      pods: ['web-2'],
      reachesEnd: false,
    });
    expect(stuck[0]?.how).toContain('web-2 cannot start: the secret password does not exist');
  });

  it('starts if that cannot be read', () => {
    expect(rolloutWith().reachesEnd).toBe(true);
  });
});
