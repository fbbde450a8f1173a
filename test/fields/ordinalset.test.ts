// No accepted edit of an OrdinalSet is ignored.
import {
  controllerRevisions,
  createInformerFactory,
  ordinalSets,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  silentLogger,
  systemClock,
  systemRandom,
} from 'ordinalset';
import { startControlPlane, type ControlPlane } from 'ordinalset/testing';
import { afterAll, beforeAll } from 'vitest';
import { ordinalSetDefinition } from '../../src/core/api/ordinal/ordinalset-definition.ts';
import { applyManifests } from '../../src/core/client/apply-manifests.ts';
import type { RunInPod } from '../../src/core/workload/run-hook.ts';
import { DEFAULT_OPTIONS } from '../../src/statefulset/controller/plan/testing/set-builder.ts';
import { ordinalSetKind } from '../../src/statefulset/controller/set-kind.ts';
import { createStatefulSetController } from '../../src/statefulset/controller/statefulset-controller.ts';
import { dividedStories } from './divided-stories.ts';
import {
  claimsHave,
  has,
  isReady,
  playPods,
  playVolumes,
  podsAre,
  podsHave,
  WITHOUT_NODES,
} from './played-cluster.ts';
import { testEveryField, type Row, type Subject } from './rows.ts';

let plane: ControlPlane;
let stop: () => Promise<void>;
/** The commands that the controller has run, as `NAMESPACE POD CONTAINER COMMAND`. */
const commands: string[] = [];

/** Each volume is half full. */
const runInPod: RunInPod = async ({ metadata }, { container, command }) => {
  commands.push([metadata.namespace, metadata.name, container, ...command].join(' '));
  return { exitCode: 0, output: 'Filesystem\n/dev/a 1048576 524288 524288 50% /data\n' };
};

beforeAll(async () => {
  plane = await startControlPlane({ controllers: `${WITHOUT_NODES},-ordinalset` });
  const { client } = plane;
  await applyManifests(client, [ordinalSetDefinition()]);
  await Promise.all([playPods(client), playVolumes(client)]);
  const tools = { client, clock: systemClock, random: systemRandom, logger: silentLogger };
  const informers = createInformerFactory(tools);
  const controller = createStatefulSetController(
    { ...tools, informers },
    { ...DEFAULT_OPTIONS, guard: { image: 'guard' } },
    ordinalSetKind({ featureGates: new Map(), emulatedVersion: '1.36' }, runInPod),
  );
  await informers.start();
  await controller.start();
  stop = () => controller.stop().then(() => informers.stop());
});
afterAll(async () => {
  try {
    await stop();
  } finally {
    await plane.stop();
  }
});

const labels = { app: 'db' };

function template(image: string, { cpu = '1', more = {} } = {}) {
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const containers = [
    { name: 'main', image, volumeMounts, resources: { requests: { cpu } } },
    { name: 'tools', image: 'tools' },
  ];
  return { template: { metadata: { labels: { ...labels, ...more } }, spec: { containers } } };
}

function claimTemplate(spec: object = {}, metadata: object = {}) {
  const size = { resources: { requests: { storage: '1Gi' } } };
  const usual = { accessModes: ['ReadWriteOnce'], storageClassName: 'played', ...size };
  return { metadata: { name: 'data', ...metadata }, spec: { ...usual, ...spec } };
}

const claims = (...parts: object[]) => ({ volumeClaimTemplates: [claimTemplate(...parts)] });
const rolling = (rollingUpdate: object) => ({ updateStrategy: { rollingUpdate } });
const update = (image: string) => (db: Subject) => db.change(template(image));
const lead = (db: Subject) => db.patch(pods, 'db-2', { metadata: { labels: { role: 'leader' } } });
const LEADER = { leader: { selector: { matchLabels: { role: 'leader' } } } };

const imagesAre = (images: string) => async (db: Subject) =>
  (await db.list(pods)).map(({ spec }) => spec?.containers[0]?.image).join(' ') === images;

/** Starts an update that reaches only `images`. */
const heldUpdate = (image: string, images: string) => async (db: Subject) => {
  await db.change(template(image));
  await db.until(`the images are ${images}`, () => imagesAre(images)(db));
};

const members: Row[] = [
  { fields: ['replicas'], edit: { replicas: 2 }, follows: podsAre('db-0 db-1') },
  {
    fields: ['ordinals.start'],
    edit: { ordinals: { start: 1 } },
    follows: podsAre('db-1 db-2 db-3'),
  },
  {
    fields: ['ordinals.removed'],
    edit: { ordinals: { removed: [1] } },
    follows: podsAre('db-0 db-2 db-3'),
  },
  {
    fields: ['ordinals.offline'],
    edit: { ordinals: { offline: [1] } },
    follows: podsAre('db-0 db-2'),
  },
  { fields: ['stopped'], edit: { stopped: true }, follows: podsAre('') },
  {
    fields: ['selector'],
    edit: { selector: { matchLabels: { tier: 'a' } }, ...template('v1', { more: { tier: 'a' } }) },
    follows: async (db) => (await podsHave('"tier":"a"')(db)) && claimsHave('"tier":"a"')(db),
  },
  {
    fields: ['serviceName'],
    before({ client, namespace }) {
      const metadata = { namespace, name: 'other' };
      const spec = { clusterIP: 'None', selector: labels };
      const service = { apiVersion: 'v1', kind: 'Service', metadata, spec };
      return applyManifests(client, [service]);
    },
    edit: { serviceName: 'other' },
    planAndWhySay: /DNS names?.* until (it|they) restart/,
  },
  {
    fields: ['podManagementPolicy'],
    from: { replicas: 0 },
    before: async (db) => {
      await db.change({ replicas: 3, ...template('broken') });
      await db.until('the first member blocks the others', () => podsAre('db-0')(db));
    },
    edit: { podManagementPolicy: 'Parallel' },
    follows: podsAre('db-0 db-1 db-2'),
  },
  {
    fields: ['minReadySeconds'],
    edit: { minReadySeconds: 2_000_000_000 },
    follows: async (db) => !(await db.own()).status?.availableReplicas,
  },
  {
    fields: ['minAvailable'],
    edit: { minAvailable: 2 },
    follows: has(podDisruptionBudgets, 'db', '"minAvailable":2'),
  },
  {
    fields: ['fencing.leaseDurationSeconds'],
    from: { fencing: {} },
    async before({ client, namespace }) {
      const apiGroup = 'rbac.authorization.k8s.io';
      const metadata = { namespace, name: 'db' };
      const roleRef = { apiGroup, kind: 'ClusterRole', name: 'cluster-admin' };
      const subjects = [{ kind: 'ServiceAccount', namespace, name: 'default' }];
      const binding = { apiVersion: `${apiGroup}/v1`, kind: 'RoleBinding', roleRef, subjects };
      await applyManifests(client, [{ ...binding, metadata }]);
    },
    edit: { fencing: { leaseDurationSeconds: 77 } },
    follows: async (db) =>
      (await db.list(pods)).filter(({ spec }) =>
        /\b77s?\b/.test(JSON.stringify([spec?.initContainers, spec?.containers])),
      ).length === 3,
  },
  {
    fields: ['memberReplacement.afterSeconds'],
    async before(db) {
      await db.patch(persistentVolumeClaims, 'data-db-1/status', { status: { phase: 'Lost' } });
      await db.patch(pods, 'db-1/status', {
        status: { conditions: [{ type: 'Ready', status: 'False' }] },
      });
    },
    edit: { memberReplacement: { afterSeconds: 1 } },
    follows: has(persistentVolumeClaims, 'data-db-1', '"Bound"'),
  },
  {
    fields: ['overrides.ordinals', 'overrides.template'],
    edit: {
      overrides: [
        { ordinals: [1], template: { spec: { containers: [{ name: 'main', image: 'own' }] } } },
      ],
    },
    follows: imagesAre('v1 own v1'),
  },
];

const updates: Row[] = [
  { fields: ['template'], edit: template('v2'), follows: imagesAre('v2 v2 v2') },
  {
    fields: ['paused'],
    from: { paused: true },
    before: update('v2'),
    edit: { paused: false },
    follows: imagesAre('v2 v2 v2'),
  },
  {
    fields: ['updateStrategy.type'],
    from: { updateStrategy: { type: 'OnDelete' } },
    before: update('v2'),
    edit: { updateStrategy: { type: 'RollingUpdate' } },
    follows: imagesAre('v2 v2 v2'),
  },
  {
    fields: ['updateStrategy.rollingUpdate.partition'],
    from: rolling({ partition: 2 }),
    before: heldUpdate('v2', 'v1 v1 v2'),
    edit: rolling({ partition: 1 }),
    follows: imagesAre('v1 v2 v2'),
  },
  {
    fields: ['updateStrategy.rollingUpdate.maxUnavailable'],
    edit: rolling({ maxUnavailable: 2 }),
    from: { podManagementPolicy: 'Parallel' },
    after: update('broken'),
    follows: imagesAre('v1 broken broken'),
  },
  {
    fields: ['updateStrategy.rollingUpdate.maxSurge'],
    edit: rolling({ maxSurge: 1 }),
    after: update('broken'),
    follows: podsAre('db-0 db-1 db-2 db-3'),
  },
  {
    fields: ['progressDeadlineSeconds'],
    before: heldUpdate('broken', 'v1 v1 broken'),
    edit: { progressDeadlineSeconds: 1 },
    follows: (db) => db.hasReason('Progressing', 'ProgressDeadlineExceeded'),
  },
  {
    fields: ['updateStrategy.rollingUpdate.onFailure'],
    from: { progressDeadlineSeconds: 1 },
    before: heldUpdate('broken', 'v1 v1 broken'),
    edit: rolling({ onFailure: 'Undo' }),
    follows: imagesAre('v1 v1 v1'),
  },
  {
    fields: ['updateStrategy.rollingUpdate.podUpdatePolicy'],
    edit: rolling({ podUpdatePolicy: 'InPlaceIfPossible' }),
    after: (db) => db.change(template('v1', { cpu: '2' })),
    // Only a pod that was resized has a second generation.
    follows: async (db) => (await podsHave('"cpu":"2"')(db)) && podsHave('"generation":2')(db),
  },
  {
    fields: ['updateStrategy.rollingUpdate.group.name', 'updateStrategy.rollingUpdate.group.order'],
    async before(db) {
      const spec = {
        replicas: 1,
        selector: { matchLabels: labels },
        ...claims(),
        ...template('broken'),
      };
      await create(db, { ...spec, ...rolling({ group: { name: 'all', order: 1 } }) }, 'first');
      await db.until('the other set has begun', () => db.get(pods, 'first-0'));
    },
    edit: rolling({ group: { name: 'all', order: 2 } }),
    after: update('v2'),
    follows: (db) => db.hasReason('Progressing', 'Waiting'),
  },
  {
    fields: ['revisionHistoryLimit'],
    before: heldUpdate('v2', 'v2 v2 v2'),
    edit: { revisionHistoryLimit: 0 },
    follows: async (db) => (await db.list(controllerRevisions)).length === 1,
  },
];

const hook = (name: string, more: Pick<Row, 'from' | 'before' | 'after'>): Row => ({
  ...more,
  fields: [`hooks.${name}.command`, `hooks.${name}.container`],
  edit: { hooks: { [name]: { command: [name], container: 'tools' } } },
  follows: async ({ namespace }) => commands.includes(`${namespace} db-2 tools ${name}`),
});

const hooks: Row[] = [
  hook('join', {}),
  hook('leave', { after: (db) => db.change({ replicas: 2 }) }),
  hook('verify', { after: update('v2') }),
  hook('handOver', { from: LEADER, before: lead, after: update('v2') }),
  {
    fields: ['leader.selector'],
    before: lead,
    edit: LEADER,
    follows: async (db) => (await db.own()).status?.leader?.name === 'db-2',
  },
  {
    fields: ['leader.evictionPolicy'],
    from: {
      leader: { ...LEADER.leader, evictionPolicy: 'Allow' },
      hooks: { handOver: { command: ['true'] } },
      overrides: [{ ordinals: [2], template: { spec: { nodeName: 'other' } } }],
    },
    before: lead,
    edit: { leader: { evictionPolicy: 'AfterHandOver' } },
    follows: async (db) => (await db.list(podDisruptionBudgets)).length > 0,
  },
];

const onlyForNew = (field: string, value: unknown): Row => {
  const [part = '', name = ''] = field.split('.');
  return {
    fields: [`volumeClaimTemplates.${field}`],
    edit: part === 'spec' ? claims({ [name]: value }) : claims({}, { [name]: value }),
    planAndWhySay: new RegExp(`${field}.* only to new PVCs, and not to PVCs data-db-0, data-db-1`),
  };
};

const SOURCE = { kind: 'PersistentVolumeClaim', name: 'other' };
const RETENTION = 'persistentVolumeClaimRetentionPolicy';

const volumes: Row[] = [
  {
    fields: ['volumeClaimTemplates.metadata.name'],
    edit: { volumeClaimTemplates: [claimTemplate(), claimTemplate({}, { name: 'logs' })] },
    follows: podsHave('"claimName":"logs-db-'),
  },
  {
    fields: ['volumeClaimTemplates.metadata.labels'],
    edit: claims({}, { labels: { backup: 'daily' } }),
    follows: claimsHave('"backup":"daily"'),
  },
  {
    fields: ['volumeClaimTemplates.metadata.labels'],
    from: claims({}, { labels: { backup: 'daily' } }),
    edit: claims(),
    planAndWhySay: /kubectl label pvc data-db-0 .* backup-/,
  },
  {
    fields: ['volumeClaimTemplates.metadata.annotations'],
    edit: claims({}, { annotations: { team: 'shop' } }),
    follows: claimsHave('"team":"shop"'),
  },
  {
    fields: ['volumeClaimTemplates.metadata.annotations'],
    edit: claims({}, { annotations: { 'apps.ordinal.dev/replace': 'true' } }),
    planAndWhySay:
      /not passed on .*kubectl annotate pvc data-db-0 .* apps.ordinal.dev\/replace=true/,
  },
  {
    fields: ['volumeClaimTemplates.spec.volumeAttributesClassName'],
    edit: claims({ volumeAttributesClassName: 'fast' }),
    follows: claimsHave('ClassName":"fast"'),
  },
  {
    fields: ['volumeClaimTemplates.spec.volumeAttributesClassName'],
    from: claims({ volumeAttributesClassName: 'fast' }),
    edit: claims(),
    planAndWhySay: /cannot clear it/,
  },
  {
    fields: ['volumeClaimTemplates.spec.resources'],
    edit: claims({ resources: { requests: { storage: '2Gi' } } }),
    follows: claimsHave('"capacity":{"storage":"2Gi"'),
  },
  onlyForNew('spec.resources', { requests: { storage: '1Mi' } }),
  onlyForNew('spec.resources', { requests: { storage: '1Gi' }, limits: { storage: '2Gi' } }),
  onlyForNew('spec.accessModes', ['ReadWriteMany']),
  onlyForNew('spec.storageClassName', 'other'),
  onlyForNew('spec.volumeMode', 'Block'),
  onlyForNew('spec.volumeName', 'other'),
  onlyForNew('spec.selector', { matchLabels: labels }),
  onlyForNew('spec.dataSource', SOURCE),
  onlyForNew('spec.dataSourceRef', SOURCE),
  onlyForNew('metadata.finalizers', ['example.com/keep']),
  onlyForNew('metadata.ownerReferences', [
    { apiVersion: 'v1', kind: 'Secret', name: 'a', uid: 'a' },
  ]),
  {
    fields: ['overrides.volumeClaimTemplates'],
    edit: {
      overrides: [
        {
          ordinals: [1],
          volumeClaimTemplates: [{ metadata: { name: 'data', labels: { tier: 'hot' } } }],
        },
      ],
    },
    follows: has(persistentVolumeClaims, 'data-db-1', '"tier":"hot"'),
  },
  {
    fields: ['volumeMigration.image'],
    before: (db) => db.change(claims({ storageClassName: 'other' })),
    edit: { volumeMigration: { image: 'copier' } },
    follows: has(pods, 'data-db-2-next', '"image":"copier"'),
  },
  {
    fields: ['volumeGrowth.threshold', 'volumeGrowth.increase', 'volumeGrowth.limit'],
    edit: { volumeGrowth: { threshold: '40%', increase: '100%', limit: '1500Mi' } },
    follows: claimsHave('"storage":"1500Mi"'),
  },
  {
    fields: [`${RETENTION}.whenDeleted`],
    edit: { [RETENTION]: { whenDeleted: 'Delete' } },
    follows: claimsHave('"kind":"OrdinalSet"'),
  },
  {
    fields: [`${RETENTION}.whenScaled`],
    edit: { [RETENTION]: { whenScaled: 'Delete' } },
    after: (db) => db.change({ replicas: 2 }),
    follows: async (db) =>
      !(await db.get(persistentVolumeClaims, 'data-db-2')) && isReady(await db.get(pods, 'db-1')),
  },
];

function create({ client, namespace }: Subject, spec: object, name = 'db') {
  return client.resource(ordinalSets).create({
    apiVersion: 'apps.ordinal.dev/v1alpha1',
    kind: 'OrdinalSet',
    metadata: { namespace, name },
    spec: {
      replicas: 3,
      selector: { matchLabels: labels },
      ...template('v1'),
      ...claims(),
      ...spec,
    },
  });
}

testEveryField({
  definition: ordinalSetDefinition(),
  resource: ordinalSets,
  plane: () => plane,
  create,
  whole: /^template$|selector$|^volumeClaimTemplates\.\w+\.\w+$/,
  noInput:
    /^volumeClaimTemplates\.(apiVersion|kind|status|metadata\.(namespace|generateName|uid|resourceVersion|generation|creationTimestamp|deletion\w+|managedFields|selfLink))$/,
  rows: [...members, ...updates, ...hooks, ...volumes],
  stories: dividedStories,
});
