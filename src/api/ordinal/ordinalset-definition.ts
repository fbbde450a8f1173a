// The CustomResourceDefinition of OrdinalSets: the fields of a StatefulSet, and those of our own.
import { field, type Field } from '../custom/field.ts';
import type { CustomResourceDefinition, JSONSchemaProps } from '../generated/types.ts';
import { pendingCondition, pendingConditions } from '../meta/kstatus.ts';
import { ordinalSets } from './any-set.ts';
import {
  count,
  int32,
  labelSelector,
  numberOrPercent,
  oneOf,
  ownOrdinals,
  ownRollingUpdate,
  ownSpec,
  ownStatus,
  text,
} from './ordinalset-fields.ts';
import { templateSchema } from './template-schema.ts';

const { array, object } = field;
const optional = { optional: true } as const;

const defaulted = ({ schema }: Field, value: unknown): Field => ({
  schema: { ...schema, default: value },
  presence: 'defaulted',
});

const required = (schema: JSONSchemaProps): Field => ({ schema, presence: 'required' });

function specField(): Field {
  const retention = defaulted(oneOf('Retain', 'Delete')(), 'Retain');
  const rollingUpdate = {
    partition: count('Members below this ordinal are not updated.'),
    maxUnavailable: numberOrPercent('A number or a percentage; 1 if absent.'),
    ...ownRollingUpdate,
  };
  const updateStrategy = object({
    type: defaulted(oneOf('RollingUpdate', 'OnDelete', 'Recreate')(), 'RollingUpdate'),
    rollingUpdate: object(rollingUpdate, optional),
  });
  return object({
    replicas: defaulted(count('The number of members.'), 1),
    selector: required(labelSelector('Must match the labels of the template.').schema),
    serviceName: text('The headless Service that gives the pods their DNS names.'),
    template: required({
      description: 'The template of the pods, as in a StatefulSet.',
      ...templateSchema('PodTemplateSpec'),
    }),
    volumeClaimTemplates: array(required(templateSchema('PersistentVolumeClaim')), {
      description: 'The PVCs of each member, as in a StatefulSet.',
      ...optional,
    }),
    podManagementPolicy: defaulted(oneOf('OrderedReady', 'Parallel')(), 'OrderedReady'),
    persistentVolumeClaimRetentionPolicy: defaulted(
      object({ whenDeleted: retention, whenScaled: retention }),
      {},
    ),
    minReadySeconds: count('For how long a pod must be ready to count as available.'),
    revisionHistoryLimit: defaulted(int32(), 10),
    ordinals: object(
      { start: defaulted(count('The first ordinal.'), 0), ...ownOrdinals },
      optional,
    ),
    updateStrategy: defaulted(updateStrategy, {
      type: 'RollingUpdate',
      rollingUpdate: { partition: 0 },
    }),
    ...ownSpec,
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
    observedGeneration: { ...int32(), schema: { type: 'integer', format: 'int64' } },
    replicas: count(),
    readyReplicas: count(),
    availableReplicas: count(),
    currentReplicas: int32(),
    updatedReplicas: count(),
    currentRevision: text(),
    updateRevision: text(),
    collisionCount: count(),
    conditions: array(condition, optional),
    ...ownStatus,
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
      spec: specField(),
      status: statusField(),
    },
    { description: 'OrdinalSet is a StatefulSet without its limits.' },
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
