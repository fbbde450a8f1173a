// Upstream type metadata for all groups that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const metaTypeFacts: GroupFacts = {
  models: ['V1Status', 'V1DeleteOptions'],
  types: {
    Condition: {
      numbers: 'type status observedGeneration lastTransitionTime reason message',
      fields: {
        status: { goType: 'ConditionStatus' },
        lastTransitionTime: { always: null },
      },
    },
    DeleteOptions: {
      numbers:
        'gracePeriodSeconds preconditions orphanDependents propagationPolicy dryRun ignoreStoreReadErrorWithClusterBreakingPotential',
      fields: {
        gracePeriodSeconds: { pointer: true },
        orphanDependents: { pointer: true },
        propagationPolicy: { goType: 'DeletionPropagation', pointer: true },
        ignoreStoreReadErrorWithClusterBreakingPotential: { pointer: true },
      },
    },
    LabelSelector: { numbers: 'matchLabels matchExpressions', structType: 'atomic' },
    LabelSelectorRequirement: {
      numbers: 'key operator values',
      fields: {
        operator: { goType: 'LabelSelectorOperator' },
      },
    },
    ListMeta: {
      numbers: 'selfLink resourceVersion continue remainingItemCount shardInfo',
      fields: {
        remainingItemCount: { pointer: true },
      },
    },
    ManagedFieldsEntry: {
      numbers: 'manager operation apiVersion time fieldsType=6 fieldsV1 subresource',
      fields: {
        operation: { goType: 'ManagedFieldsOperationType' },
      },
    },
    ObjectMeta: {
      numbers:
        'name generateName namespace selfLink uid resourceVersion generation creationTimestamp deletionTimestamp deletionGracePeriodSeconds labels annotations ownerReferences finalizers managedFields=17',
      fields: {
        uid: { goType: 'types.UID' },
        deletionGracePeriodSeconds: { pointer: true },
        ownerReferences: { patchStrategy: 'merge', patchMergeKey: 'uid', listMapKeys: ['uid'] },
        finalizers: { patchStrategy: 'merge', listType: 'set' },
      },
    },
    OwnerReference: {
      numbers: 'kind name=3 uid apiVersion controller blockOwnerDeletion',
      structType: 'atomic',
      fields: {
        uid: { goType: 'types.UID' },
        controller: { pointer: true },
        blockOwnerDeletion: { pointer: true },
      },
    },
    Preconditions: {
      numbers: 'uid resourceVersion',
      fields: {
        uid: { goType: 'types.UID', pointer: true },
        resourceVersion: { pointer: true },
      },
    },
    ShardInfo: { numbers: 'selector' },
    Status: {
      numbers: 'metadata status message reason details code',
      fields: {
        reason: { goType: 'StatusReason' },
      },
    },
    StatusCause: {
      numbers: 'reason message field',
      fields: {
        reason: { goType: 'CauseType' },
      },
    },
    StatusDetails: {
      numbers: 'name group kind causes retryAfterSeconds uid',
      fields: {
        uid: { goType: 'types.UID' },
      },
    },
  },
};
