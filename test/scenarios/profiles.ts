// The kinds of namespace in which the scenarios run, and what a user adds to a pod for each.
import { namespaces, pods, resourceQuotas, serviceAccounts, type PodSpec } from 'ordinalset';
import { until } from '../e2e/support/until.ts';
import type { Cluster } from './cluster.ts';

export const PROFILES = ['plain', 'hardened', 'placed', 'meshed'] as const;
/** For scenarios that name them. `production` is hardened and placed; addons.ts has the other. */
export const NAMED_PROFILES = ['production', 'addons'] as const;
export type Profile = (typeof PROFILES | typeof NAMED_PROFILES)[number];

const isHardened = (profile: Profile) => profile === 'hardened' || profile === 'production';
const isPlaced = (profile: Profile) => profile === 'placed' || profile === 'production';

const SIDECAR = 'proxy';
export const POOL_LABEL = 'pool=database';
export const ON_POOL = {
  nodeSelector: { pool: 'database' },
  tolerations: [{ key: 'pool', value: 'database', effect: 'NoSchedule' }],
};

/** Pins a pod to one node of the pool, in any profile. */
export const onNode = (node: string | undefined) => ({
  ...ON_POOL,
  nodeSelector: { 'kubernetes.io/hostname': node },
});

/** The mutation of an admission policy that adds a first container, which never exits. */
export function sidecarMutation(image: string) {
  const sidecar = `Object.spec.containers{name: "${SIDECAR}", image: "${image}",
    command: ["sh", "-c", "trap exit TERM; sleep 86400 & wait"]}`;
  const expression = `[JSONPatch{op: "add", path: "/spec/containers/0", value: ${sidecar}}]`;
  return { patchType: 'JSONPatch', jsonPatch: { expression } };
}

/** Creates what the profiles share: the tainted nodes, the PriorityClass and the injector. */
export async function prepareCluster({ api, kind, nodes, shellImage }: Cluster): Promise<void> {
  const pool = nodes.slice(1);
  if (pool.length > 0) {
    await api.kubectl(['label', 'node', '--overwrite', ...pool, POOL_LABEL]);
    await api.kubectl(['taint', 'node', '--overwrite', ...pool, `${POOL_LABEL}:NoSchedule`]);
  }
  const apiVersion = `admissionregistration.k8s.io/${kind === 'real' ? 'v1beta1' : 'v1'}`;
  const metadata = { name: 'mesh' };
  // The policy has no label to opt out with, because each mesh has a different one.
  const policy = {
    reinvocationPolicy: 'Never',
    matchConstraints: {
      namespaceSelector: { matchLabels: { mesh: 'enabled' } },
      resourceRules: [
        { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] },
      ],
    },
    mutations: [sidecarMutation(shellImage)],
  };
  const priority = { metadata: { name: 'database' }, value: 1000 };
  await api.apply([
    { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', ...priority },
    { apiVersion, kind: 'MutatingAdmissionPolicy', metadata, spec: policy },
    { apiVersion, kind: 'MutatingAdmissionPolicyBinding', metadata, spec: { policyName: 'mesh' } },
  ]);
}

/** Creates a namespace, and returns once the profile is seen to be in force there. */
export async function createNamespace(
  { api, shellImage }: Cluster,
  namespace: string,
  profile: Profile,
): Promise<void> {
  const { client } = api;
  const labels = {
    ...(isHardened(profile) && { 'pod-security.kubernetes.io/enforce': 'restricted' }),
    ...(profile === 'meshed' && { mesh: 'enabled' }),
  };
  const metadata = { name: namespace, labels };
  await client.resource(namespaces).create({ apiVersion: 'v1', kind: 'Namespace', metadata });
  if (isHardened(profile)) await api.apply(LIMITS, '-n', namespace);

  const resources = { limits: { cpu: '1', memory: '64Mi' } };
  const containers = [{ name: 'probe', image: shellImage, resources }];
  const probe = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace, name: 'probe' } };
  const isInForce = async () => {
    if ((await client.resource(serviceAccounts).list({ namespace })).items.length === 0) return;
    const admitted = await client
      .resource(pods)
      .create({ ...probe, spec: { containers } }, { dryRun: true })
      .then(({ spec }) => spec?.containers[0]?.name, String);
    if (profile === 'meshed' || profile === 'addons') return admitted === SIDECAR;
    if (!isHardened(profile)) return admitted === 'probe';
    const quota = await client.resource(resourceQuotas).get({ namespace, name: 'quota' });
    return admitted?.includes('PodSecurity') && quota.status?.used !== undefined;
  };
  await until(`the profile ${profile} is in force`, isInForce, { seconds: 90, everyMs: 500 });
}

/** The LimitRange has no default limits, which would hide a pod that lacks its own. */
const LIMITS = `
apiVersion: v1
kind: ResourceQuota
metadata: { name: quota }
spec:
  hard:
    requests.cpu: 4
    requests.memory: 8Gi
    requests.storage: 20Gi
    limits.cpu: 16
    limits.memory: 16Gi
---
apiVersion: v1
kind: LimitRange
metadata: { name: limits }
spec:
  limits:
    - { type: Container, min: { cpu: 1m, memory: 4Mi } }
    - { type: Pod, max: { cpu: 4, memory: 4Gi } }
    - { type: PersistentVolumeClaim, max: { storage: 4Gi } }
`;

/** Where the pods with these labels must run. */
export function placement(profile: Profile, matchLabels: Record<string, string>): Partial<PodSpec> {
  if (!isPlaced(profile)) return {};
  const term = { labelSelector: { matchLabels }, topologyKey: 'kubernetes.io/hostname' };
  const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [term] };
  return { ...ON_POOL, priorityClassName: 'database', affinity: { podAntiAffinity } };
}

/** The security contexts that Pod Security `restricted` requires. */
export function hardening(profile: Profile) {
  if (!isHardened(profile)) return { pod: {}, container: {} };
  const user = { runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 };
  return {
    pod: { securityContext: { ...user, seccompProfile: { type: 'RuntimeDefault' } } },
    container: {
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    },
  };
}
