// The definition of OrdinalSets, for every cluster. Templates of pods and claims are not spelled
// out: they would make it ten times as long, and the engine checks them as those of a StatefulSet.
import type { CustomResourceDefinition } from '../generated/types.ts';
import { pendingCondition, pendingConditions } from '../meta/kstatus.ts';
import { ordinalSets } from './any-set.ts';

type Schema = Readonly<Record<string, unknown>>;

/** Each is asked in every sync of the set. */
const CLUSTERS_MAX = 16;

const text: Schema = { type: 'string' };
const flag: Schema = { type: 'boolean' };
const count: Schema = { type: 'integer', format: 'int32', minimum: 0 };
/** A number, or a text of that form. */
const numberOr = (pattern: string): Schema => ({ 'x-kubernetes-int-or-string': true, pattern });
const SIZE = String.raw`[0-9]+(\.[0-9]+)?([KMGTPE]i|[kMGTPE])?`;
const RANGE = String.raw`\s*\d{1,9}(\s*-\s*\d{1,9})?\s*`;
const ordinalRange = numberOr(`^${RANGE}$`);
/** Something with a type of Kubernetes' own. */
const open: Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
const oneOf = (...values: string[]): Schema => ({ type: 'string', enum: values });
const list = (items: Schema): Schema => ({ type: 'array', items });
const object = (properties: Readonly<Record<string, Schema>>, ...required: string[]): Schema => ({
  type: 'object',
  properties,
  ...(required.length > 0 ? { required } : {}),
});
const described = (description: string, schema: Schema): Schema => ({ description, ...schema });

const requirement = object({ key: text, operator: text, values: list(text) }, 'key', 'operator');

const selector = object({
  matchLabels: { type: 'object', additionalProperties: text },
  matchExpressions: list(requirement),
});

const call = { command: { ...list(text), minItems: 1 }, container: text };
const hook = object(call, 'command');

const cluster = object(
  {
    context: described('Its name in ordinal link.', { ...text, minLength: 1 }),
    ordinals: described(
      'Such as 3, "3-5" or "0-2,6"; none if absent.',
      numberOr(`^${RANGE}(,${RANGE})*$`),
    ),
    fenced: described(
      'True: you have seen to it that no member runs there, so that they are taken over. False ' +
        'lifts the fence of a hook when the cluster answers.',
      flag,
    ),
  },
  'context',
);

const ordinals = object({
  start: { description: 'The first ordinal.', ...count, default: 0 },
  removed: described(
    'Ordinals without a member, such as 1 or "3-5". The set has others instead, so that there are ' +
      'as many members as replicas says.',
    list(ordinalRange),
  ),
  offline: described(
    'Members at rest, such as 1 or "3-5": they have no pod and keep their claims. The set has so ' +
      'many pods less.',
    list(ordinalRange),
  ),
});

const retention: Schema = { ...oneOf('Retain', 'Delete'), default: 'Retain' };

const updateStrategy = object({
  type: { ...oneOf('RollingUpdate', 'OnDelete', 'Recreate'), default: 'RollingUpdate' },
  rollingUpdate: object({
    partition: described('Members below this ordinal are not updated.', count),
    maxUnavailable: described('As a number or in percent; 1 if absent.', numberOr('^[0-9]+%$')),
    onFailure: described(
      'What follows when an update has come no further for progressDeadlineSeconds: Wait for the ' +
        'next change, or Undo it, so that all members get back what they had. Wait if absent.',
      oneOf('Wait', 'Undo'),
    ),
    podUpdatePolicy: described(
      'With InPlaceIfPossible a member that only needs other CPU and memory gets them while it ' +
        'runs. Recreate, if absent: it is replaced.',
      oneOf('Recreate', 'InPlaceIfPossible'),
    ),
    maxSurge: described(
      'How many members more there are while others are updated, as a number or in percent; none if ' +
        'absent.',
      numberOr('^[0-9]+%$'),
    ),
    group: described(
      'OrdinalSets of a namespace with the same group are updated one after the other, the lowest ' +
        'order first, then by name.',
      object(
        { name: { ...text, minLength: 1 }, order: { type: 'integer', format: 'int32' } },
        'name',
      ),
    ),
  }),
});

const spec = object(
  {
    replicas: { ...count, default: 1 },
    selector,
    serviceName: described('The headless Service that gives the pods their names.', text),
    template: described('The template of the pods, as of a StatefulSet.', open),
    volumeClaimTemplates: described('Claims of each member, as of a StatefulSet.', list(open)),
    podManagementPolicy: { ...oneOf('OrderedReady', 'Parallel'), default: 'OrderedReady' },
    persistentVolumeClaimRetentionPolicy: {
      ...object({ whenDeleted: retention, whenScaled: retention }),
      default: {},
    },
    minReadySeconds: count,
    revisionHistoryLimit: { type: 'integer', format: 'int32', default: 10 },
    ordinals,
    updateStrategy: {
      ...updateStrategy,
      default: { type: 'RollingUpdate', rollingUpdate: { partition: 0 } },
    },
    overrides: described(
      'What some members have of their own: patches over the templates, as kubectl patch takes them.',
      list(
        object(
          {
            ordinals: described('Such as 1 or "3-5".', list(ordinalRange)),
            template: described('Over the template of the pods.', open),
            volumeClaimTemplates: described('Over the claim templates of these names.', list(open)),
          },
          'ordinals',
        ),
      ),
    ),
    clusters: described(
      'Which ordinals run in which of several linked clusters; all in this one if absent.',
      { ...list(cluster), minItems: 1, maxItems: CLUSTERS_MAX },
    ),
    fencing: described(
      'A member stops when it can not renew its Lease, and is then replaced if its node is lost.',
      object({
        leaseDurationSeconds: described('30 if absent.', { ...count, minimum: 10 }),
      }),
    ),
    volumeMigration: described(
      'When a claim template names another storage class, members get volumes of it one by one, and ' +
        'their data are copied.',
      object({ image: described('Of the pod that copies: it has sh, find and cp.', text) }),
    ),
    volumeGrowth: described(
      'Volumes of members that are nearly full grow by themselves.',
      object(
        {
          threshold: described('How full that is; 80% if absent.', {
            type: 'string',
            pattern: '^[1-9][0-9]?%$',
          }),
          increase: described(
            'By how much: a share such as 25%, as if absent, or an amount such as 10Gi.',
            numberOr(`^([1-9][0-9]{0,2}%|${SIZE})$`),
          ),
          limit: described('The largest size of a claim.', numberOr(`^${SIZE}$`)),
        },
        'limit',
      ),
    ),
    minAvailable: described(
      'How many members stay ready while others are updated, evicted or scaled down: Majority, a ' +
        'number or a percentage. Any number if absent.',
      numberOr('^(Majority|[0-9]+%)$'),
    ),
    leader: object({
      selector: described(
        'Labels that the leading member gives its pod, such as role: primary. It is updated last.',
        selector,
      ),
    }),
    hooks: object({
      join: described(
        'Runs in a new member when its containers run, before the next one is made; until it succeeds.',
        hook,
      ),
      leave: described(
        'Runs in a member that goes for good, before its pod is deleted; until it succeeds.',
        hook,
      ),
      handOver: described(
        'Runs in the leader before it is updated, so that another member takes over.',
        hook,
      ),
      fence: described(
        'Runs in a ready member when a cluster has not answered for afterSeconds (60), with its name ' +
          'as the last argument. It succeeds when no member runs there: they are taken over then.',
        object({ ...call, afterSeconds: { ...count, minimum: 1 } }, 'command'),
      ),
    }),
    paused: described('Nothing is updated; a pod that is lost comes back as it was.', flag),
    progressDeadlineSeconds: described(
      'An update that has come no further for so long has failed; 600 if absent.',
      { ...count, minimum: 1 },
    ),
  },
  'selector',
  'template',
);

const condition = object(
  {
    type: text,
    status: text,
    reason: text,
    message: text,
    lastTransitionTime: text,
    lastUpdateTime: text,
  },
  'type',
  'status',
);

const status = object({
  observedGeneration: { type: 'integer', format: 'int64' },
  replicas: count,
  readyReplicas: count,
  availableReplicas: count,
  currentReplicas: { type: 'integer', format: 'int32' },
  updatedReplicas: count,
  updatedAvailableReplicas: count,
  currentRevision: text,
  updateRevision: text,
  collisionCount: count,
  conditions: list(condition),
  members: described('Those that have joined by their hook, such as 0-2,4.', text),
  failedRevision: described('The revision of an update that was undone.', text),
  selector: described('The selector of the pods as text, for autoscalers.', text),
  cluster: described('Of a set over several clusters: the name of this one.', text),
  division: described(
    'Which cluster decides, and where each member may run.',
    object({
      home: text,
      epoch: count,
      since: text,
      serial: count,
      clusters: list(object({ context: text, ordinals: text, fencedBy: text })),
    }),
  ),
  clusters: described(
    'How the clusters are, as this one sees them.',
    list(object({ context: text, state: text, ready: text, updated: text, message: text })),
  ),
});

const COLUMNS = [
  ['Ready', 'integer', '.status.readyReplicas'],
  ['Replicas', 'integer', '.spec.replicas'],
  ['Updated', 'integer', '.status.updatedReplicas'],
  ['Progress', 'string', '.status.conditions[?(@.type=="Progressing")].reason'],
  ['Age', 'date', '.metadata.creationTimestamp'],
  ['Image', 'string', '.spec.template.spec.containers[0].image', { priority: 1 }],
  ['Home', 'string', '.status.division.home', { priority: 1 }],
] as const;

export function ordinalSetDefinition(): CustomResourceDefinition {
  const { group, version, resource, singular, kind, shortNames, categories } = ordinalSets;
  const openAPIV3Schema: Schema = {
    description: 'OrdinalSet is a StatefulSet without its limits.',
    type: 'object',
    properties: {
      apiVersion: text,
      kind: text,
      metadata: { type: 'object' },
      spec,
      status: {
        ...status,
        default: {
          observedGeneration: 0,
          replicas: 0,
          conditions: [pendingCondition('Progressing', 'Unknown'), ...pendingConditions()],
        },
      },
    },
    required: ['spec'],
  };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${resource}.${group}` },
    spec: {
      group,
      names: {
        plural: resource,
        singular,
        kind,
        listKind: `${kind}List`,
        shortNames: [...shortNames],
        categories: [...categories],
      },
      scope: 'Namespaced',
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          schema: { openAPIV3Schema },
          subresources: {
            status: {},
            scale: {
              specReplicasPath: '.spec.replicas',
              statusReplicasPath: '.status.replicas',
              labelSelectorPath: '.status.selector',
            },
          },
          additionalPrinterColumns: COLUMNS.map(([name, type, jsonPath, more]) => ({
            name,
            type,
            jsonPath,
            ...more,
          })),
        },
      ],
    },
  };
}
