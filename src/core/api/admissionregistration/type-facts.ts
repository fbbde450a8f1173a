// Upstream type metadata for admissionregistration.k8s.io that the client package lacks.
import type { GroupFacts } from '../group-facts.ts';

const SIDE_EFFECT_CLASSES = ['None', 'NoneOnDryRun', 'Some', 'Unknown'];
const OPERATION_TYPES = ['*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE'];

export const admissionregistrationTypeFacts: GroupFacts = {
  models: [
    'V1MutatingAdmissionPolicy',
    'V1MutatingAdmissionPolicyBinding',
    'V1MutatingWebhookConfiguration',
    'V1ValidatingWebhookConfiguration',
    'V1ValidatingAdmissionPolicy',
    'V1ValidatingAdmissionPolicyBinding',
  ],
  types: {
    AdmissionregistrationV1ServiceReference: {
      numbers: 'namespace name path port',
      goName: 'ServiceReference',
      fields: {
        path: { pointer: true },
        port: { pointer: true },
      },
    },
    AdmissionregistrationV1WebhookClientConfig: {
      numbers: 'service caBundle url',
      goName: 'WebhookClientConfig',
      fields: {
        url: { pointer: true },
      },
    },
    ApplyConfiguration: { numbers: 'expression' },
    AuditAnnotation: { numbers: 'key valueExpression' },
    ExpressionWarning: { numbers: 'fieldRef=2 warning' },
    JSONPatch: { numbers: 'expression' },
    MatchCondition: { numbers: 'name expression' },
    MatchResources: {
      numbers: 'namespaceSelector objectSelector resourceRules excludeResourceRules matchPolicy=7',
      structType: 'atomic',
      fields: {
        matchPolicy: { goType: 'MatchPolicyType', pointer: true, enum: ['Equivalent', 'Exact'] },
      },
    },
    MutatingAdmissionPolicy: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
      },
    },
    MutatingAdmissionPolicyBinding: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
      },
    },
    MutatingAdmissionPolicyBindingSpec: { numbers: 'policyName paramRef matchResources' },
    MutatingAdmissionPolicySpec: {
      numbers:
        'paramKind matchConstraints variables mutations failurePolicy matchConditions reinvocationPolicy',
      fields: {
        failurePolicy: { goType: 'FailurePolicyType', pointer: true, enum: ['Fail', 'Ignore'] },
        matchConditions: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
        reinvocationPolicy: { goType: 'ReinvocationPolicyType', enum: ['IfNeeded', 'Never'] },
      },
    },
    MutatingWebhook: {
      numbers:
        'name clientConfig rules failurePolicy namespaceSelector sideEffects timeoutSeconds admissionReviewVersions matchPolicy reinvocationPolicy objectSelector matchConditions',
      fields: {
        failurePolicy: { goType: 'FailurePolicyType', pointer: true, enum: ['Fail', 'Ignore'] },
        sideEffects: {
          goType: 'SideEffectClass',
          pointer: true,
          enum: SIDE_EFFECT_CLASSES,
          noDefault: true,
        },
        timeoutSeconds: { pointer: true },
        matchPolicy: { goType: 'MatchPolicyType', pointer: true, enum: ['Equivalent', 'Exact'] },
        reinvocationPolicy: {
          goType: 'ReinvocationPolicyType',
          pointer: true,
          enum: ['IfNeeded', 'Never'],
        },
        matchConditions: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
      },
    },
    MutatingWebhookConfiguration: {
      numbers: 'metadata webhooks',
      fields: {
        webhooks: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
      },
    },
    Mutation: {
      numbers: 'patchType=2 applyConfiguration jsonPatch',
      fields: {
        patchType: { goType: 'PatchType', enum: ['ApplyConfiguration', 'JSONPatch'] },
      },
    },
    NamedRuleWithOperations: {
      numbers: 'resourceNames operations=2.1 apiGroups=2.2.1 apiVersions resources scope',
      structType: 'atomic',
      fields: {
        operations: { goType: 'OperationType', enum: OPERATION_TYPES },
        scope: { goType: 'ScopeType', pointer: true, enum: ['*', 'Cluster', 'Namespaced'] },
      },
    },
    ParamKind: { numbers: 'apiVersion kind', structType: 'atomic' },
    ParamRef: {
      numbers: 'name namespace selector parameterNotFoundAction',
      structType: 'atomic',
      fields: {
        parameterNotFoundAction: { goType: 'ParameterNotFoundActionType', pointer: true },
      },
    },
    RuleWithOperations: {
      numbers: 'operations apiGroups=2.1 apiVersions resources scope',
      embeds: { struct: 'Rule', except: ['operations'] },
      fields: {
        operations: { goType: 'OperationType', enum: OPERATION_TYPES },
        scope: { goType: 'ScopeType', pointer: true, enum: ['*', 'Cluster', 'Namespaced'] },
      },
    },
    TypeChecking: { numbers: 'expressionWarnings' },
    ValidatingAdmissionPolicy: {
      numbers: 'metadata spec status',
      fields: {
        spec: { always: {} },
        status: { always: {} },
      },
    },
    ValidatingAdmissionPolicyBinding: {
      numbers: 'metadata spec',
      fields: {
        spec: { always: {} },
      },
    },
    ValidatingAdmissionPolicyBindingSpec: {
      numbers: 'policyName paramRef matchResources validationActions',
      fields: {
        policyName: { omitEmpty: true, noDefault: true },
        validationActions: {
          goType: 'ValidationAction',
          omitEmpty: true,
          enum: ['Audit', 'Deny', 'Warn'],
          listType: 'set',
        },
      },
    },
    ValidatingAdmissionPolicySpec: {
      numbers:
        'paramKind matchConstraints validations failurePolicy auditAnnotations matchConditions variables',
      fields: {
        failurePolicy: { goType: 'FailurePolicyType', pointer: true, enum: ['Fail', 'Ignore'] },
        matchConditions: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
        variables: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
      },
    },
    ValidatingAdmissionPolicyStatus: {
      numbers: 'observedGeneration typeChecking conditions',
      fields: {
        conditions: { listMapKeys: ['type'] },
      },
    },
    ValidatingWebhook: {
      numbers:
        'name clientConfig rules failurePolicy namespaceSelector sideEffects timeoutSeconds admissionReviewVersions matchPolicy objectSelector matchConditions',
      fields: {
        failurePolicy: { goType: 'FailurePolicyType', pointer: true, enum: ['Fail', 'Ignore'] },
        sideEffects: {
          goType: 'SideEffectClass',
          pointer: true,
          enum: SIDE_EFFECT_CLASSES,
          noDefault: true,
        },
        timeoutSeconds: { pointer: true },
        matchPolicy: { goType: 'MatchPolicyType', pointer: true, enum: ['Equivalent', 'Exact'] },
        matchConditions: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
      },
    },
    ValidatingWebhookConfiguration: {
      numbers: 'metadata webhooks',
      fields: {
        webhooks: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
      },
    },
    Validation: {
      numbers: 'expression message reason messageExpression',
      fields: {
        reason: { goType: 'StatusReason', pointer: true },
      },
    },
    Variable: { numbers: 'name expression', structType: 'atomic' },
  },
};
