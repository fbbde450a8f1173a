// The objects by which an API server knows of an operator's webhooks.
import type { DefinedKind } from '../../../core/api/custom/define-custom-kind.ts';
import type {
  AdmissionregistrationV1WebhookClientConfig,
  CustomResourceConversion,
} from '../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { mutatingWebhooks, validatingWebhooks } from '../../../core/api/other-resources.ts';
import { groupVersion, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { OperatorDefinition } from '../define-operator.ts';
import type { Webhook } from './webhook-for.ts';

export type WebhookPhase = 'mutate' | 'validate';

/** How the API server gets to the webhooks. */
export interface WebhookTarget {
  /** The name of the webhook configurations. */
  readonly name: string;
  readonly at: { readonly url: string } | { readonly namespace: string; readonly name: string };
  /** Certificates to trust, as PEM. */
  readonly trusted?: string;
  /** The namespaces whose objects the webhooks get. Empty means all. */
  readonly namespaces: readonly string[];
}

interface Entry {
  readonly name: string;
  readonly clientConfig: AdmissionregistrationV1WebhookClientConfig;
}

export const CONVERT_PATH = '/convert';

export function pathOf(step: WebhookPhase, { resource }: Webhook, index: number): string {
  return `/${step}-${resource.resource}-${index}`;
}

export function convertedKinds({ kinds = [] }: OperatorDefinition): DefinedKind[] {
  return kinds.filter(({ conversions }) => Object.keys(conversions).length > 0);
}

export function hasWebhooks(operator: OperatorDefinition): boolean {
  return (operator.webhooks ?? []).length > 0 || convertedKinds(operator).length > 0;
}

export function conversionOf(callee: WebhookTarget): CustomResourceConversion {
  const clientConfig = clientConfigOf(callee, CONVERT_PATH);
  return { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } };
}

export function webhookConfigurations(
  { webhooks = [] }: OperatorDefinition,
  callee: WebhookTarget,
): { resource: ResourceDefinition; object: KubernetesObject & { webhooks: Entry[] } }[] {
  const steps = [
    ['mutate', mutatingWebhooks],
    ['validate', validatingWebhooks],
  ] as const;
  return steps.flatMap(([step, resource]) => {
    const entries = webhooks.flatMap((webhook, index) =>
      webhook[step] ? [entryOf(webhook, { step, index, callee })] : [],
    );
    const object = {
      apiVersion: groupVersion(resource),
      kind: resource.kind,
      metadata: { name: callee.name },
      webhooks: entries,
    };
    return entries.length === 0 ? [] : [{ resource, object }];
  });
}

function entryOf(
  webhook: Webhook,
  { step, index, callee }: { step: WebhookPhase; index: number; callee: WebhookTarget },
): Entry & Record<string, unknown> {
  const { resource, operations = ['CREATE', 'UPDATE'], matchLabels } = webhook;
  const path = pathOf(step, webhook, index);
  const rule = {
    apiGroups: [resource.group],
    apiVersions: [resource.version],
    resources: [resource.resource],
    operations: operations.filter((operation) => step === 'validate' || operation !== 'DELETE'),
  };
  return {
    name: `${path.slice(1)}.${callee.name}.operator`,
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    failurePolicy: webhook.failurePolicy ?? 'Fail',
    clientConfig: clientConfigOf(callee, path),
    rules: [rule],
    namespaceSelector: { matchExpressions: namespaceTerms(resource, callee) },
    ...(matchLabels && { objectSelector: { matchLabels } }),
  };
}

function namespaceTerms(
  { group }: ResourceDefinition,
  { at, namespaces }: WebhookTarget,
): object[] {
  const key = 'kubernetes.io/metadata.name';
  // For built-in kinds, exempt kube-system and the operator's own namespace. An operator whose
  // webhook had to admit its own pods could never restart.
  const isBuiltIn = !group.includes('.') || group.endsWith('.k8s.io');
  const spared = ['kube-system', ...('namespace' in at ? [at.namespace] : [])];
  return [
    ...(namespaces.length > 0 ? [{ key, operator: 'In', values: namespaces }] : []),
    ...(isBuiltIn ? [{ key, operator: 'NotIn', values: spared }] : []),
  ];
}

function clientConfigOf(
  { at, trusted }: WebhookTarget,
  path: string,
): AdmissionregistrationV1WebhookClientConfig {
  return {
    ...('url' in at ? { url: `${at.url}${path}` } : { service: { ...at, path, port: 443 } }),
    ...(trusted !== undefined && { caBundle: Buffer.from(trusted).toString('base64') }),
  };
}
