// The fields that an OrdinalSet has beyond those of a StatefulSet, each declared once. The
// declarations determine its schema, its type, what the controller reads and what `ordinal adopt`
// refuses to drop.
import { field, type Field, type WrittenOf } from '../custom/field.ts';
import type {
  Embedded,
  JSONSchemaProps,
  LabelSelector,
  PersistentVolumeClaim,
} from '../generated/types.ts';

const { array, object } = field;

/** An optional field with a raw schema, for which `field` has no builder. */
const optional =
  <T>(schema: JSONSchemaProps) =>
  (description?: string): Field<T, T, 'optional'> => ({
    schema: { ...(description !== undefined && { description }), ...schema },
    presence: 'optional',
  });

const required = <T>({ schema }: Field<T, T>): Field<T, T, 'required'> => ({
  schema,
  presence: 'required',
});

export const describedOptional = (description: string) =>
  ({ description, optional: true }) as const;

export const text = optional<string>({ type: 'string' });
const flag = optional<boolean>({ type: 'boolean' });
export const int32 = optional<number>({ type: 'integer', format: 'int32' });
const atLeast = (minimum: number) => optional<number>({ ...int32().schema, minimum });
export const count = atLeast(0);
/** An optional enum field. Its first value must be the one that behaves like a StatefulSet. */
export const oneOf = (...words: string[]) => optional<string>({ type: 'string', enum: words });
const numberOr = (pattern: string) =>
  optional<number | string>({ 'x-kubernetes-int-or-string': true, pattern });
export const numberOrPercent = numberOr('^[0-9]+%$');
/**
 * The schema of a strategic merge patch. It is untyped, because no schema can describe a patch's
 * directives and nulls.
 */
const PATCH = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };

const OPAQUE = { ...PATCH, 'x-kubernetes-map-type': 'atomic' };

const SIZE = String.raw`[0-9]+(\.[0-9]+)?([KMGTPE]i|[kMGTPE])?`;
const RANGE = String.raw`\s*\d{1,9}(\s*-\s*\d{1,9})?\s*`;
const ordinalRange = numberOr(`^${RANGE}$`)();
/**
 * The maximum number of clusters of a set. It is small because every sync contacts each of them.
 */
const CLUSTERS_MAX = 16;

export const labelSelector = optional<LabelSelector>(
  object({
    matchLabels: field.map(text(), { optional: true }),
    matchExpressions: array(
      object({
        key: field.string(),
        operator: field.string(),
        values: array(text(), { optional: true }),
      }),
      { optional: true },
    ),
  }).schema,
);

const call = {
  command: array(text(), { minItems: 1, description: 'The program and its arguments.' }),
  container: text('The container to run in. Defaults to the first one of the template.'),
};
const hook = (description: string) => object(call, describedOptional(description));

const hooks = {
  join: hook(
    'Runs in a new member when its containers run, before the next member is created. It is ' +
      'repeated until it succeeds.',
  ),
  leave: hook(
    'Runs in a member that is removed permanently, before its pod is deleted. It is repeated until ' +
      'it succeeds, and whenScaled: Delete applies only after that.',
  ),
  handOver: hook(
    'Runs in the leader before it is updated or removed and when its node is cordoned, so that ' +
      'another member takes over.',
  ),
  verify: hook(
    'Runs in each updated member once it is ready. A failure stops the rollout, or undoes it ' +
      'with onFailure: Undo.',
  ),
  fence: object(
    {
      ...call,
      afterSeconds: atLeast(1)('How long a cluster must be unreachable. Defaults to 60.'),
    },
    describedOptional(
      'Runs in a ready member when a cluster has been unreachable for afterSeconds, with its name as ' +
        'the last argument. It must succeed only when no member runs there any more.',
    ),
  ),
};

const cluster = object({
  context: field.string({ minLength: 1, description: 'The name of the cluster in ordinal link.' }),
  ordinals: numberOr(`^${RANGE}(,${RANGE})*$`)(
    'The ordinals that run there, such as 3, "3-5" or "0-2,6". Defaults to none.',
  ),
  fenced: flag(
    'True confirms that no member runs there, so that other clusters take its members over. ' +
      'False lifts the fence of a hook when the cluster is reachable.',
  ),
});

const override = object({
  ordinals: array(ordinalRange, { description: 'The members to patch, such as 1 or "3-5".' }),
  template: optional<object>(PATCH)('A strategic merge patch of the pod template.'),
  volumeClaimTemplates: array(
    optional<Embedded<PersistentVolumeClaim>>(PATCH)(),
    describedOptional('Patches of the claim templates of these names.'),
  ),
});

export const ordinalSetOrdinalsFields = {
  removed: array(
    ordinalRange,
    describedOptional(
      'Ordinals without a member, such as 1 or "3-5". The set uses higher ordinals instead, so ' +
        'that it has as many members as replicas specifies.',
    ),
  ),
  offline: array(
    ordinalRange,
    describedOptional('Members that have no pod and keep their PVCs, such as 1 or "3-5".'),
  ),
};

export const ordinalSetRollingUpdateFields = {
  onFailure: oneOf(
    'Wait',
    'Undo',
  )(
    'What happens when an updated member has failed for progressDeadlineSeconds or hooks.verify ' +
      'fails: Wait for the next change (the default), or Undo the update.',
  ),
  podUpdatePolicy: oneOf(
    'Recreate',
    'InPlaceIfPossible',
  )(
    'With InPlaceIfPossible a member that only needs other CPU and memory is resized while it ' +
      'runs. With Recreate (the default) it is replaced.',
  ),
  maxSurge: numberOrPercent('Extra members during an update, as a number or a percentage.'),
  group: object(
    {
      name: field.string({ minLength: 1, description: 'The name of the group.' }),
      order: int32('The position of this set in the group. Defaults to 0.'),
    },
    describedOptional(
      'OrdinalSets of a namespace with the same group are updated one after the other, the ' +
        'lowest order first, then by name.',
    ),
  ),
};

export const ordinalSetSpecFields = {
  overrides: array(
    override,
    describedOptional('Patches of the templates for some of the members.'),
  ),
  clusters: array(cluster, {
    ...describedOptional(
      'Which ordinals run in which linked cluster. By default all run in this one.',
    ),
    minItems: 1,
    maxItems: CLUSTERS_MAX,
  }),
  fencing: object(
    { leaseDurationSeconds: atLeast(10)('The duration of the Lease. Defaults to 30.') },
    describedOptional(
      'A member stops when it cannot renew its Lease, and is replaced if its node is lost.',
    ),
  ),
  memberReplacement: object(
    {
      afterSeconds: required(atLeast(1)('How long its volume must have been lost.')),
    },
    describedOptional(
      'A member whose volume is lost with its node gets empty volumes, while the other members ' +
        'have a quorum. Use it only if new members copy the data from their peers.',
    ),
  ),
  volumeMigration: object(
    { image: text('The image of the pod that copies the data.') },
    describedOptional(
      'When a claim template names another storage class, members get volumes of that class one ' +
        'by one, and their data is copied.',
    ),
  ),
  volumeGrowth: object(
    {
      threshold: field.string({
        ...describedOptional('How full a volume is when it is expanded. Defaults to 80%.'),
        pattern: '^[1-9][0-9]?%$',
      }),
      increase: numberOr(`^([1-9][0-9]{0,2}%|${SIZE})$`)(
        'How much is added, as a percentage or an amount such as 10Gi. Defaults to 25%.',
      ),
      limit: required(numberOr(`^${SIZE}$`)('The largest size of a PVC.')),
    },
    describedOptional('Volumes that are nearly full are expanded automatically.'),
  ),
  minAvailable: numberOr('^(Majority|[0-9]+%)$')(
    'How many members stay ready while others are updated, evicted or scaled down: Majority, a ' +
      'number or a percentage. Majority is 1 for two members, and 0 for one.',
  ),
  leader: object(
    {
      selector: labelSelector('Labels that the leader gives its pod, such as role: primary.'),
      evictionPolicy: oneOf(
        'AfterHandOver',
        'Allow',
      )(
        'With AfterHandOver (the default) and hooks.handOver, a PodDisruptionBudget refuses the ' +
          'eviction of the leader until its node is cordoned and it has handed over.',
      ),
    },
    describedOptional('The leader is updated or removed last.'),
  ),
  hooks: object(hooks, describedOptional('Commands that the controller runs in members.')),
  paused: flag('Pauses the rollout. A lost pod is recreated with the revision that it had.'),
  stopped: flag(
    'Stops all pods and keeps all PVCs. Changes of the members and templates wait until the set ' +
      'is started again.',
  ),
  progressDeadlineSeconds: atLeast(1)(
    'An update that has made no progress for this long has failed. Defaults to 600.',
  ),
};

const clusterName = field.string({ description: 'The name of the cluster.' });

const division = object(
  {
    home: required(text('The cluster that makes the decisions for the set.')),
    epoch: required(count('Increases with each new home.')),
    since: required(text('When the epoch began.')),
    serial: required(count('Increases with each change.')),
    clusters: array(
      object({
        context: clusterName,
        ordinals: required(text('The ordinals that may run only there, such as 0-2,4.')),
        fencedBy: optional<'Spec' | 'Hook'>({ type: 'string' })(
          'Spec if a user has fenced the cluster, or Hook.',
        ),
      }),
      { description: 'The ordinals of each cluster.' },
    ),
  },
  describedOptional('Which cluster decides, and where each member may run.'),
);

const clusterReport = object({
  context: clusterName,
  state: required(
    optional<'Answers' | 'Lost' | 'Refuses' | 'Fenced'>({ type: 'string' })(
      'Answers, Lost, Refuses or Fenced.',
    ),
  ),
  ready: text('The members that are ready there, such as 0-2,4.'),
  updated: text('The members that are ready and up to date.'),
  oldVolumes: text('The members that run in another cluster, and have left PVCs in this one.'),
  message: text('Why the cluster is unreachable, or what blocks a member there.'),
});

export const ordinalSetStatusFields = {
  updatedAvailableReplicas: count('Members that are updated and available.'),
  members: text('The members that have joined by hooks.join, such as 0-2,4.'),
  unverifiedMembers: text('The updated members in which hooks.verify has yet to succeed.'),
  leavingMembers: text(
    'The members in which hooks.leave has begun, and has neither succeeded nor been cancelled.',
  ),
  startedMembers: text(
    'The members that have run, and must run hooks.leave when they are removed.',
  ),
  leftMembers: text('The members that have left, and whose PVCs still have their old data.'),
  rollout: object(
    {
      revision: required(text('The revision that is being rolled out.')),
      updated: text('The members that have been given that revision.'),
      working: text('The other members that have been ready since this rollout began.'),
      starting: text('The updated members that run an init container or their startupProbe.'),
      quorumLostTime: text(
        'Since when the set has lacked its quorum while a member has that revision.',
      ),
      previous: array(
        object({
          revision: required(text('The name of a ControllerRevision.')),
          members: required(text('The members that have it, such as 0-2,4.')),
        }),
        describedOptional(
          'The revisions of the other members, with which their lost pods are recreated.',
        ),
      ),
    },
    describedOptional('How far an unfinished rolling update has spread.'),
  ),
  stop: object(
    {
      members: required(text('The members that ran before the stop, such as 0-2,4.')),
      wereReady: flag('True if all of them were ready.'),
      left: array(
        object({
          name: required(text('The name of the pod.')),
          uid: required(text('The UID of the pod.')),
        }),
        describedOptional('Members that had left. whenScaled applies to them after the start.'),
      ),
      startTime: text('When the members began to start again.'),
    },
    describedOptional('Present from a stop until the earlier members are back.'),
  ),
  accepted: object(
    {
      generation: required(count('The metadata.generation that had this spec, or 0 if unknown.')),
      revision: required(text('The ControllerRevision with its pod template.')),
      spec: required(optional<object>(OPAQUE)('Its other fields.')),
      refusedReplicas: count('The replicas of the last edit of a stalled set.'),
      lastEdit: object(
        {
          generation: required(count('Its metadata.generation.')),
          hash: required(text('A hash of its templates and its errors.')),
          offline: required(text('Its ordinals.offline.')),
          holdsRemovals: flag('True if no member is removed until the set is scaled again.'),
        },
        describedOptional(
          'The last edit of a stalled set, by which a later scaling is recognized.',
        ),
      ),
    },
    describedOptional(
      'The last spec that the controller accepted. A stalled set recreates lost pods from it.',
    ),
  ),
  claimTemplatesWithPVCs: array(
    text(),
    describedOptional(
      'The names of the claim templates whose PVCs exist or are being created, including earlier ' +
        'and prepared ones. The admission policy reads them.',
    ),
  ),
  claimEdits: array(
    object({
      template: required(text('The name of the claim template.')),
      members: required(text('The ordinals of the PVCs, such as 0-2,4.')),
      fields: array(text(), { description: 'The edited fields, such as metadata.labels.team.' }),
    }),
    describedOptional('The edits of claim templates that existing PVCs do not have.'),
  ),
  failedRevision: text('The revision of an update that was rolled back.'),
  selector: text('The selector of the pods as text, for autoscalers.'),
  leader: object(
    {
      name: required(text('The pod that leads, or led last.')),
      lostTime: text(
        'When the leader was lost. It is absent while a pod has the labels of the leader.',
      ),
      rivals: text('The ready pods that have the labels of the leader, if there are several.'),
      rivalsTime: text('Since when there have been several.'),
      departing: array(
        object({
          name: required(text('The name of the pod.')),
          uid: text('The UID of the pod; absent until it has been created.'),
          deleteClaims: flag('True if whenScaled applies to its PVCs.'),
          left: flag('True if its hooks.leave has succeeded.'),
          dismissed: flag('True if the controller will not recreate it after the leader is lost.'),
          dueTime: text('Since when its new pod has waited for a ready leader, after it has left.'),
        }),
        describedOptional(
          'Members that are extra or being removed, until they are gone and another one leads.',
        ),
      ),
    },
    describedOptional('What the controller has seen of spec.leader.'),
  ),
  leaderlessTime: text('Since when members have been ready while no pod matches spec.leader.'),
  cluster: text('In a set over several clusters, the name of this one.'),
  division,
  clusters: array(
    clusterReport,
    describedOptional('The state of each cluster, as this one sees it.'),
  ),
};

/** The values of a group of fields. */
export type ValuesOf<F extends Readonly<Record<string, Field>>> = {
  -readonly [K in keyof F]?: WrittenOf<F[K]> | undefined;
};

/** The values that `from` has for a group of fields. */
export function valuesOf<F extends Readonly<Record<string, Field>>>(
  fields: F,
  from: ValuesOf<F> | undefined,
): ValuesOf<F> {
  const entries = Object.keys(fields).map((name) => [name, from?.[name]]);
  return Object.fromEntries(entries) as ValuesOf<F>;
}

type OwnSpec = ValuesOf<typeof ordinalSetSpecFields> & {
  readonly ordinals?: ValuesOf<typeof ordinalSetOrdinalsFields> | undefined;
  readonly updateStrategy?:
    | { readonly rollingUpdate?: ValuesOf<typeof ordinalSetRollingUpdateFields> | undefined }
    | undefined;
};

/** Returns the paths of the spec's fields that use a feature which a StatefulSet lacks. */
export function ordinalSetFieldsInUse(spec: OwnSpec | undefined): string[] {
  const inUse = (path: string, fields: Readonly<Record<string, Field>>, values: object = {}) =>
    Object.entries(fields).flatMap(([name, { schema }]) => {
      const value: unknown = Reflect.get(values, name);
      const isSet = Array.isArray(value) ? value.length > 0 : Boolean(value);
      return isSet && value !== schema.enum?.[0] ? [`${path}.${name}`] : [];
    });
  const rollingUpdate = spec?.updateStrategy?.rollingUpdate;
  return [
    ...inUse('spec.ordinals', ordinalSetOrdinalsFields, spec?.ordinals),
    ...inUse('spec', ordinalSetSpecFields, spec),
    ...inUse('spec.updateStrategy.rollingUpdate', ordinalSetRollingUpdateFields, rollingUpdate),
  ];
}
