// Upstream type metadata for batch that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

export const batchTypeFacts: GroupFacts = {
  models: ['V1Job', 'V1CronJob'],
  types: {
    CronJob: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    CronJobSpec: {
      numbers:
        'schedule startingDeadlineSeconds concurrencyPolicy suspend jobTemplate successfulJobsHistoryLimit failedJobsHistoryLimit timeZone',
      fields: {
        startingDeadlineSeconds: { pointer: true },
        concurrencyPolicy: { goType: 'ConcurrencyPolicy', enum: ['Allow', 'Forbid', 'Replace'] },
        suspend: { pointer: true },
        jobTemplate: { always: {} },
        successfulJobsHistoryLimit: { pointer: true },
        failedJobsHistoryLimit: { pointer: true },
        timeZone: { pointer: true },
      },
    },
    CronJobStatus: { numbers: 'active lastScheduleTime=4 lastSuccessfulTime' },
    Job: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    JobCondition: {
      numbers: 'type status lastProbeTime lastTransitionTime reason message',
      fields: {
        type: { goType: 'JobConditionType' },
        status: { goType: 'ConditionStatus' },
        lastProbeTime: { always: null },
        lastTransitionTime: { always: null },
      },
    },
    JobSpec: {
      numbers:
        'parallelism completions activeDeadlineSeconds selector manualSelector template backoffLimit ttlSecondsAfterFinished completionMode suspend podFailurePolicy backoffLimitPerIndex maxFailedIndexes podReplacementPolicy managedBy successPolicy',
      fields: {
        parallelism: { pointer: true },
        completions: { pointer: true },
        activeDeadlineSeconds: { pointer: true },
        manualSelector: { pointer: true },
        template: { always: {} },
        backoffLimit: { pointer: true },
        ttlSecondsAfterFinished: { pointer: true },
        completionMode: {
          goType: 'CompletionMode',
          pointer: true,
          enum: ['Indexed', 'NonIndexed'],
        },
        suspend: { pointer: true },
        backoffLimitPerIndex: { pointer: true },
        maxFailedIndexes: { pointer: true },
        podReplacementPolicy: {
          goType: 'PodReplacementPolicy',
          pointer: true,
          enum: ['Failed', 'TerminatingOrFailed'],
        },
        managedBy: { pointer: true },
      },
    },
    JobStatus: {
      numbers:
        'conditions startTime completionTime active succeeded failed completedIndexes uncountedTerminatedPods ready failedIndexes terminating',
      fields: {
        conditions: { patchStrategy: 'merge', patchMergeKey: 'type' },
        ready: { pointer: true },
        failedIndexes: { pointer: true },
        terminating: { pointer: true },
      },
    },
    JobTemplateSpec: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
        metadata: { always: {} },
      },
    },
    PodFailurePolicy: {
      numbers: 'rules',
      fields: {
        rules: { always: null },
      },
    },
    PodFailurePolicyOnExitCodesRequirement: {
      numbers: 'containerName operator values',
      fields: {
        containerName: { pointer: true },
        operator: { goType: 'PodFailurePolicyOnExitCodesOperator', enum: ['In', 'NotIn'] },
        values: { listType: 'set' },
      },
    },
    PodFailurePolicyOnPodConditionsPattern: {
      numbers: 'type status',
      fields: {
        type: { goType: 'PodConditionType' },
        status: { goType: 'ConditionStatus', default: '' },
      },
    },
    PodFailurePolicyRule: {
      numbers: 'action onExitCodes onPodConditions',
      fields: {
        action: {
          goType: 'PodFailurePolicyAction',
          enum: ['Count', 'FailIndex', 'FailJob', 'Ignore'],
        },
      },
    },
    SuccessPolicy: { numbers: 'rules' },
    SuccessPolicyRule: {
      numbers: 'succeededIndexes succeededCount',
      fields: {
        succeededIndexes: { pointer: true },
        succeededCount: { pointer: true },
      },
    },
    UncountedTerminatedPods: {
      numbers: 'succeeded failed',
      fields: {
        succeeded: { goType: 'types.UID', listType: 'set' },
        failed: { goType: 'types.UID', listType: 'set' },
      },
    },
  },
};
