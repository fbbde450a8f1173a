// The CustomResourceDefinition of OrdinalSets: the fields of a StatefulSet, and those of our own.
import { field, type Field } from '../custom/field.ts';
import { withNullableFields } from '../custom/nullable-fields.ts';
import type { CustomResourceDefinition, JSONSchemaProps } from '../generated/types.ts';
import { pendingCondition, pendingConditions } from '../meta/kstatus.ts';
import { ordinalSets } from './any-set.ts';
import {
  describedOptional,
  count,
  int32,
  labelSelector,
  numberOrPercent,
  oneOf,
  ordinalSetOrdinalsFields,
  ordinalSetRollingUpdateFields,
  ordinalSetSpecFields,
  ordinalSetStatusFields,
  text,
} from './ordinalset-fields.ts';
import { templateSchema } from './template-schema.ts';

const { array, object } = field;
const optional = { optional: true } as const;

const defaulted = ({ schema }: Field, value: unknown): Field => ({
  schema: { ...schema, default: value },
  presence: 'defaulted',
});

/** As in a StatefulSet, an empty value means the default. Charts render it for an unset value. */
const choice = (words: string[], description: string) =>
  defaulted(oneOf(...words, '')(description), words[0]);

const required = (schema: JSONSchemaProps): Field => ({ schema, presence: 'required' });

/** As in the labels of the template, a null is the empty value. */
function selectorField(): Field {
  const { schema } = labelSelector('Selects the pods. It must match the labels of the template.');
  const matchLabels = { type: 'object', additionalProperties: { type: 'string', nullable: true } };
  const properties = { ...schema.properties, matchLabels };
  return required({ ...schema, properties, 'x-kubernetes-map-type': 'atomic' });
}

function specField(): Field {
  const retention = (when: string) =>
    choice(['Retain', 'Delete'], `What happens to PVCs when the set is ${when}.`);
  const rollingUpdate = {
    partition: count('Members below this ordinal are not updated.'),
    maxUnavailable: numberOrPercent(
      'How many members may be unavailable during an update, as a number or a percentage. Defaults to 1.',
    ),
    ...ordinalSetRollingUpdateFields,
  };
  const updateStrategy = object(
    {
      type: choice(
        ['RollingUpdate', 'OnDelete', 'Recreate'],
        'Pods are replaced in order, only when you delete them, or all at once.',
      ),
      rollingUpdate: object(rollingUpdate, describedOptional('The settings of a rolling update.')),
    },
    { description: 'How pods are replaced when the template changes.' },
  );
  return object({
    replicas: defaulted(count('The number of members.'), 1),
    selector: selectorField(),
    serviceName: text('The headless Service that gives the pods their DNS names.'),
    template: required({
      description: 'The template of the pods, as in a StatefulSet.',
      ...templateSchema('PodTemplateSpec'),
    }),
    volumeClaimTemplates: array(required(templateSchema('PersistentVolumeClaim')), {
      description: 'The PVCs of each member, as in a StatefulSet.',
      ...optional,
    }),
    podManagementPolicy: choice(
      ['OrderedReady', 'Parallel'],
      'Whether pods are created and deleted one at a time or together.',
    ),
    persistentVolumeClaimRetentionPolicy: defaulted(
      object(
        { whenDeleted: retention('deleted'), whenScaled: retention('scaled down') },
        { description: 'Whether PVCs are deleted with their members.' },
      ),
      {},
    ),
    minReadySeconds: count('How long a pod must be ready to count as available.'),
    revisionHistoryLimit: defaulted(int32('How many old revisions are kept.'), 10),
    ordinals: object(
      { start: defaulted(count('The first ordinal.'), 0), ...ordinalSetOrdinalsFields },
      describedOptional('Which ordinals have members.'),
    ),
    updateStrategy: defaulted(updateStrategy, {
      type: 'RollingUpdate',
      rollingUpdate: { partition: 0 },
    }),
    ...ordinalSetSpecFields,
  });
}

function statusField(): Field {
  const condition = object({
    type: field.string(),
    status: field.string(),
    reason: text(),
    message: text(),
    lastTransitionTime: text(),
    lastUpdateTime: text(),
  });
  const status = object({
    observedGeneration: {
      ...int32(),
      schema: {
        description: 'The metadata.generation that this status refers to.',
        type: 'integer',
        format: 'int64',
      },
    },
    replicas: count('The number of pods.'),
    readyReplicas: count('The number of ready pods.'),
    availableReplicas: count('The number of pods that have been ready for minReadySeconds.'),
    currentReplicas: int32('The number of pods with the current revision.'),
    updatedReplicas: count('The number of pods with the update revision.'),
    currentRevision: text('The revision of the last completed rollout.'),
    updateRevision: text('The revision that pods are being updated to.'),
    collisionCount: count('The number of hash collisions between revision names.'),
    conditions: array(
      condition,
      describedOptional('Progressing, Ready, Reconciling, Stalled and others.'),
    ),
    ...ordinalSetStatusFields,
  });
  const conditions = [pendingCondition('Progressing', 'Unknown'), ...pendingConditions()];
  return defaulted(status, { observedGeneration: 0, replicas: 0, conditions });
}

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
  const { schema: openAPIV3Schema } = object(
    {
      apiVersion: text(),
      kind: text(),
      metadata: { schema: { type: 'object' }, presence: 'optional' },
      spec: required(withNullableFields(specField().schema)),
      status: statusField(),
    },
    { description: 'OrdinalSet is a StatefulSet with more features for databases.' },
  );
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
