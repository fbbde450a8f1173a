// Builds the pods that run the clients of workloads, and the NetworkPolicies that admit them.
import type {
  Container,
  HostAlias,
  NetworkPolicy,
  Pod,
  PodSpec,
  Volume,
} from '../../../../core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import {
  helperResources,
  type NamespaceLimits,
} from '../../../../core/volume-copy/plan/helper-resources.ts';
import { CLIENT_LABELS, type PodGroup } from '../subject.ts';
import { WRITE_LOOP } from './write-loop.ts';

export interface ClientPodPlacement {
  readonly name: string;
  readonly namespace: string;
  readonly node: string | undefined;
  readonly hostAliases: readonly HostAlias[];
  readonly limits: NamespaceLimits;
}

export const AGENT_FILE = 'agent.cjs.gz';
/** Runs the compressed program whose path is the first argument. */
export const UNPACK_SCRIPT = `const text = require('node:zlib').gunzipSync(require('node:fs').readFileSync(process.argv[1]));
new Function('require', text)(require);`;
const NOBODY = 65_534;

function clientPod(place: ClientPodPlacement, spec: PodSpec): Pod {
  const { name, namespace, node, hostAliases } = place;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, labels: CLIENT_LABELS },
    spec: {
      ...(node !== undefined && { nodeName: node }),
      // A restarted client would write the same IDs again.
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 1,
      tolerations: [{ operator: 'Exists' }],
      hostAliases: [...hostAliases],
      ...spec,
    },
  };
}

/**
 * The agent's pod passes Pod Security `restricted`. The ConfigMap with its program has the name of
 * the pod.
 */
export function agentPod(
  place: ClientPodPlacement,
  { image, group, workload }: { image: string; group: PodGroup; workload: string },
): Pod {
  const { quotas, limitRanges } = place.limits;
  const isLimited = quotas.length + limitRanges.length > 0;
  const container: Container = {
    name: 'client',
    image,
    imagePullPolicy: 'IfNotPresent',
    command: ['node', '--max-semi-space-size=4', '-e', UNPACK_SCRIPT],
    args: [`/ordinal-check/${AGENT_FILE}`, workload, '$(POD_IP)'],
    env: [
      { name: 'POD_IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } },
      // A hanging DNS lookup occupies a thread. More threads keep it from delaying the lookups of
      // other members.
      { name: 'UV_THREADPOOL_SIZE', value: '32' },
    ],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    terminationMessagePolicy: 'FallbackToLogsOnError',
    volumeMounts: [{ name: 'agent', mountPath: '/ordinal-check', readOnly: true }],
    ...(isLimited && {
      resources: helperResources(place.limits, {
        count: 2,
        cpuLimit: '500m',
        memoryLimit: '256Mi',
      }),
    }),
  };
  return clientPod(place, {
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    imagePullSecrets: group.podSpec.imagePullSecrets,
    dnsConfig: {
      options: [
        { name: 'ndots', value: '4' },
        { name: 'timeout', value: '1' },
        { name: 'attempts', value: '1' },
      ],
    },
    securityContext: {
      runAsNonRoot: true,
      runAsUser: NOBODY,
      runAsGroup: NOBODY,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: [container],
    volumes: [{ name: 'agent', configMap: { name: place.name } }],
  });
}

export interface CommandClient {
  readonly group: PodGroup;
  readonly container: Container;
  readonly image: string | undefined;
  readonly write: string;
  readonly firstId: number;
}

const isConfiguration = ({ secret, configMap, projected, downwardAPI }: Volume) =>
  (secret ?? configMap ?? projected ?? downwardAPI) !== undefined;

/**
 * The command pod has a member's image, environment, user and Secrets, but none of its labels and
 * no PVC.
 */
export function commandPod(place: ClientPodPlacement, client: CommandClient): Pod {
  const { group, container } = client;
  const { volumes = [], securityContext, serviceAccountName, imagePullSecrets } = group.podSpec;
  const shared = volumes.filter(isConfiguration);
  const mounts = (container.volumeMounts ?? []).filter(
    ({ name, mountPath }) => mountPath !== '/tmp' && shared.some((volume) => volume.name === name),
  );
  const words = ['sh', '-c', WRITE_LOOP, 'sh', client.write, String(client.firstId - 1)];
  const own: Container = {
    // Keep the container's name, because `resourceFieldRef` variables may refer to it.
    name: container.name,
    image: client.image ?? container.image,
    imagePullPolicy: 'IfNotPresent',
    // Kubernetes expands $(NAME) in a command, and turns $$ into $.
    command: words.map((word) => word.replaceAll('$', '$$$$')),
    env: container.env,
    envFrom: container.envFrom,
    securityContext: container.securityContext,
    ...(place.limits.quotas.length > 0 && { resources: container.resources }),
    volumeMounts: [...mounts, { name: 'check-tmp', mountPath: '/tmp' }],
  };
  return clientPod(place, {
    securityContext,
    serviceAccountName,
    imagePullSecrets,
    containers: [own],
    volumes: [...shared, { name: 'check-tmp', emptyDir: {} }],
  });
}

/**
 * Builds the NetworkPolicies that let the clients through the existing ones. Policies are additive,
 * and the new ones isolate no pod that was not isolated before.
 */
export function clientPolicies(existing: readonly NetworkPolicy[]): NetworkPolicy[] {
  const isOurs = ({ metadata }: NetworkPolicy) =>
    Object.keys(CLIENT_LABELS).every((key) => metadata.labels?.[key]);
  const theirs = existing.filter((policy) => !isOurs(policy));
  const [first] = theirs;
  if (!first) return [];
  const policy = (name: string, spec: NetworkPolicy['spec']): NetworkPolicy => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { namespace: namespaceOf(first), name, labels: CLIENT_LABELS },
    spec,
  });
  const clients = { matchLabels: CLIENT_LABELS };
  const ingress = theirs
    .filter(({ spec }) => spec?.policyTypes?.includes('Ingress'))
    .map((other) =>
      policy(`check-client-to-${nameOf(other)}`, {
        podSelector: other.spec?.podSelector ?? {},
        ingress: [{ from: [{ podSelector: clients }] }],
      }),
    );
  return [
    ...ingress,
    policy('check-client', { podSelector: clients, policyTypes: ['Egress'], egress: [{}] }),
  ];
}
