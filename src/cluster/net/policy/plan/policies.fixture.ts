// The cluster of Kubernetes' own tests of policies: namespaces x, y and z with pods a, b and c.
import type { NetworkPolicy, Pod } from '../../../../core/api/generated/types.ts';
import type { PolicyPod, PolicySnapshot } from './plan-policies.ts';
import { dnsConnectionEnd } from './policy-meaning.ts';

const labelsOf = (name: string) => ({ ns: name, 'kubernetes.io/metadata.name': name });

const PORTS = [80, 81].flatMap((containerPort) =>
  ['TCP', 'UDP', 'SCTP'].map((protocol) => ({
    name: `serve-${containerPort}-${protocol.toLowerCase()}`,
    containerPort,
    protocol,
  })),
);

/** `x/a`; its label `pod` is its name. */
export function testPod(key: string, changes: Partial<Pod> = {}): Pod {
  const [namespace = '', name = ''] = key.split('/');
  const metadata = { namespace, name, uid: key, labels: { pod: name }, ...changes.metadata };
  const spec = { containers: [{ name: 'main', ports: PORTS }], ...changes.spec };
  return { apiVersion: 'v1', kind: 'Pod', ...changes, metadata, spec };
}

/** A namespace to a node: x/a is 10.244.0.2, y/b 10.244.1.3. */
export const POLICY_PODS: readonly PolicyPod[] = ['x', 'y', 'z'].flatMap((namespace, node) =>
  ['a', 'b', 'c'].map((name, index) => ({
    address: `10.244.${node}.${index + 2}`,
    pod: testPod(`${namespace}/${name}`),
    namespaceLabels: labelsOf(namespace),
    nodeAddress: `10.244.${node}.1`,
  })),
);

export const DNS = dnsConnectionEnd('10.96.0.10', labelsOf('kube-system'));

/** For the pod `x/a`, or for all of `x`; its types are the directions that `rules` has. */
export function testPolicy(
  target: string,
  rules: { ingress?: object[]; egress?: object[]; policyTypes?: string[] },
  name = 'wall',
): NetworkPolicy {
  const [namespace = '', pod] = target.split('/');
  const policyTypes = [...(rules.ingress ? ['Ingress'] : []), ...(rules.egress ? ['Egress'] : [])];
  const podSelector = pod === undefined ? {} : { matchLabels: { pod } };
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { namespace, name },
    spec: { podSelector, policyTypes, ...rules },
  };
}

export function snapshotOf(
  policies: readonly NetworkPolicy[],
  members = POLICY_PODS,
): PolicySnapshot {
  return { policies, members, dns: DNS };
}
