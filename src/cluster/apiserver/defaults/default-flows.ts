// The flow schemas and priority levels that a Kubernetes 1.36 starts with.
import type {
  FlowSchema,
  FlowSchemaSubject,
  PolicyRulesWithSubjects,
  PriorityLevelConfiguration,
  PriorityLevelConfigurationSpec,
  ResourcePolicyRule,
} from '../../../core/api/generated/types.ts';

/** If this annotation is `true`, the object's spec is reset to its default at each start. */
export const AUTO_UPDATE = 'apf.kubernetes.io/autoupdate-spec';
/** The objects with these names are always reset, regardless of the annotation. */
export const MANDATORY_FLOW_CONTROL_NAMES: readonly string[] = ['exempt', 'catch-all'];

const apiVersion = 'flowcontrol.apiserver.k8s.io/v1';
const metadataOf = (name: string) => ({
  name,
  generation: 1,
  annotations: { [AUTO_UPDATE]: 'true' },
});

interface Share {
  readonly shares: number;
  readonly lendable: number;
  /** If absent, excess requests are rejected instead of queued. */
  readonly queues?: number;
  readonly handSize?: number;
}

const SHARES: Readonly<Record<string, Share>> = {
  'catch-all': { shares: 5, lendable: 0 },
  system: { shares: 30, lendable: 33, queues: 64 },
  'node-high': { shares: 40, lendable: 25, queues: 64 },
  'leader-election': { shares: 10, lendable: 0, queues: 16, handSize: 4 },
  'workload-high': { shares: 40, lendable: 50, queues: 128 },
  'workload-low': { shares: 100, lendable: 90, queues: 128 },
  'global-default': { shares: 20, lendable: 50, queues: 128 },
};

function limited({
  shares,
  lendable,
  queues,
  handSize = 6,
}: Share): PriorityLevelConfigurationSpec {
  const limitResponse =
    queues === undefined
      ? { type: 'Reject' }
      : { type: 'Queue', queuing: { queues, handSize, queueLengthLimit: 50 } };
  return {
    type: 'Limited',
    limited: { nominalConcurrencyShares: shares, lendablePercent: lendable, limitResponse },
  };
}

function level(name: string, spec: PriorityLevelConfigurationSpec): PriorityLevelConfiguration {
  return {
    apiVersion,
    kind: 'PriorityLevelConfiguration',
    metadata: metadataOf(name),
    spec,
    status: {},
  };
}

export function defaultPriorityLevels(): PriorityLevelConfiguration[] {
  const exempt = { nominalConcurrencyShares: 0, lendablePercent: 0 };
  return [
    level('exempt', { type: 'Exempt', exempt }),
    ...Object.entries(SHARES).map(([name, share]) => level(name, limited(share))),
  ];
}

const all = ['*'];
const group = (name: string): FlowSchemaSubject => ({ kind: 'Group', group: { name } });
const user = (name: string): FlowSchemaSubject => ({ kind: 'User', user: { name } });
const everyone = [group('system:unauthenticated'), group('system:authenticated')];
const nodes = [group('system:nodes')];
const managers = [user('system:kube-controller-manager'), user('system:kube-scheduler')];
const systemAccounts: FlowSchemaSubject = {
  kind: 'ServiceAccount',
  serviceAccount: { namespace: 'kube-system', name: '*' },
};

const leases = (verbs: string[]): ResourcePolicyRule => ({
  verbs,
  apiGroups: ['coordination.k8s.io'],
  resources: ['leases'],
  namespaces: all,
});

/** A rule that matches all requests of these subjects. */
function allOf(...subjects: FlowSchemaSubject[]): PolicyRulesWithSubjects {
  const everything = { verbs: all, apiGroups: all, resources: all };
  return {
    subjects,
    resourceRules: [{ ...everything, clusterScope: true, namespaces: all }],
    nonResourceRules: [{ verbs: all, nonResourceURLs: all }],
  };
}

interface Flow {
  readonly level: string;
  readonly precedence: number;
  readonly by?: 'ByUser' | 'ByNamespace';
  readonly rule: PolicyRulesWithSubjects;
}

const FLOWS: Readonly<Record<string, Flow>> = {
  exempt: { level: 'exempt', precedence: 1, rule: allOf(group('system:masters')) },
  probes: {
    level: 'exempt',
    precedence: 2,
    rule: {
      subjects: everyone,
      nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/healthz', '/readyz', '/livez'] }],
    },
  },
  'system-leader-election': {
    level: 'leader-election',
    precedence: 100,
    by: 'ByUser',
    rule: {
      subjects: [...managers, systemAccounts],
      resourceRules: [leases(['get', 'create', 'update'])],
    },
  },
  'system-node-high': {
    level: 'node-high',
    precedence: 400,
    by: 'ByUser',
    rule: {
      subjects: nodes,
      resourceRules: [
        {
          verbs: all,
          apiGroups: [''],
          resources: ['nodes', 'nodes/status'],
          clusterScope: true,
          namespaces: all,
        },
        leases(all),
      ],
    },
  },
  'system-nodes': { level: 'system', precedence: 500, by: 'ByUser', rule: allOf(...nodes) },
  ...Object.fromEntries(
    managers.map((manager): [string, Flow] => [
      (manager.user?.name ?? '').replace('system:', ''),
      { level: 'workload-high', precedence: 800, by: 'ByNamespace', rule: allOf(manager) },
    ]),
  ),
  'kube-system-service-accounts': {
    level: 'workload-high',
    precedence: 900,
    by: 'ByNamespace',
    rule: allOf(systemAccounts),
  },
  'service-accounts': {
    level: 'workload-low',
    precedence: 9000,
    by: 'ByUser',
    rule: allOf(group('system:serviceaccounts')),
  },
  'global-default': {
    level: 'global-default',
    precedence: 9900,
    by: 'ByUser',
    rule: allOf(...everyone),
  },
  'catch-all': { level: 'catch-all', precedence: 10_000, by: 'ByUser', rule: allOf(...everyone) },
};

/** Builds the default FlowSchemas. `now` is the transition time of their Dangling condition. */
export function defaultFlowSchemas(now: string): FlowSchema[] {
  return Object.entries(FLOWS).map(([name, flow]) => {
    const found = `references the PriorityLevelConfiguration object named "${flow.level}"`;
    const dangling = {
      type: 'Dangling',
      status: 'False',
      lastTransitionTime: now,
      reason: 'Found',
      message: `This FlowSchema ${found} and it exists`,
    };
    return {
      apiVersion,
      kind: 'FlowSchema',
      metadata: metadataOf(name),
      spec: {
        priorityLevelConfiguration: { name: flow.level },
        matchingPrecedence: flow.precedence,
        ...(flow.by ? { distinguisherMethod: { type: flow.by } } : {}),
        rules: [flow.rule],
      },
      status: { conditions: [dangling] },
    };
  });
}
