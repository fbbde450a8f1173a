// Builds the pod that runs a workload's writes. It looks like a member to the application: it has
// the same image, environment, user and Secrets, but none of the labels and no PVC.
import type { Container, HostAlias, Pod, Service, Volume } from '../../api/generated/types.ts';
import { matches, selectorFromMap } from '../../api/meta/labels.ts';
import { nameOf, namespaceOf } from '../../api/meta/object.ts';
import type { Workload } from './workloads.ts';

export const CLIENT_LABELS = { 'check.ordinal.dev/client': 'true' };

/** Each client has its own range of IDs. They fit into a 32-bit integer column. */
const IDS_PER_CLIENT = 1_000_000;

/**
 * $1 is the write command and $2 the ID before the first. Writes run one after the other. When one
 * hangs, the next starts beside it, so that the downtime is measured and not the timeout. A pause
 * after a slow write keeps a costly client from taking the members' CPU.
 */
const WRITE_LOOP = `
write=$1 ID=$2 patience=200 limit=
trap exit TERM
command -v timeout >/dev/null && limit='timeout -s KILL 30'
while :; do
  ID=$((ID + 1))
  (
    said=$(ID=$ID $limit sh -c "$write" 2>&1 </dev/null)
    code=$?
    if [ $code = 0 ]; then echo "ok $ID"; exit; fi
    set -f; set -- $said
    printf 'failed %s exit code %s %.300s\\n' "$ID" "$code" "$*"
    exit 1
  ) &
  ticks=0
  while sleep 0.05 2>/dev/null || sleep 1; do
    ticks=$((ticks + 1))
    if ! kill -0 $! 2>/dev/null; then wait $! && patience=$((20 + 2 * ticks)); break; fi
    [ $ticks -lt $patience ] || break
  done
  [ $ticks = 1 ] || sleep 0.2 2>/dev/null
done`;

/**
 * The same for a command that goes on writing. If it ends, the client's last ID carries the cause.
 */
const SESSION = `
trap exit TERM
ID=$2 sh -c "$1" 2>/tmp/ordinal-check-errors </dev/null &
wait $!
code=$? last=$(($2 + ${IDS_PER_CLIENT - 1}))
set -f; set -- $(cat /tmp/ordinal-check-errors)
printf 'failed %s exit code %s %.300s\\n' "$last" "$code" "$*"
while :; do sleep 1; done`;

export interface ClientPlan {
  /** From 1. */
  readonly number: number;
  readonly member: Pod;
  readonly container: Container;
  readonly workload: Workload;
  readonly node: string;
  readonly image: string | undefined;
  readonly hostAliases: readonly HostAlias[];
  /** A ResourceQuota rejects pods without resources. */
  readonly hasQuota: boolean;
}

export function clientPod(plan: ClientPlan): Pod {
  const { member, container, number, workload } = plan;
  const { volumes = [], securityContext, serviceAccountName, imagePullSecrets } = member.spec ?? {};
  const shared = volumes.filter(isConfiguration);
  const mounts = (container.volumeMounts ?? []).filter(({ name }) =>
    shared.some((volume) => volume.name === name),
  );
  const script = workload.isSession ? SESSION : WRITE_LOOP;
  // Kubernetes expands $(NAME) in a command, and turns $$ into $.
  const words = ['sh', '-c', script, 'sh', workload.write, String(number * IDS_PER_CLIENT)];
  const client: Container = {
    name: container.name,
    image: plan.image ?? container.image,
    imagePullPolicy: 'IfNotPresent',
    command: words.map((word) => word.replaceAll('$', '$$$$')),
    env: container.env,
    envFrom: container.envFrom,
    securityContext: container.securityContext,
    ...(plan.hasQuota && { resources: container.resources }),
    volumeMounts: [
      ...mounts.filter(({ mountPath }) => mountPath !== '/tmp'),
      { name: 'check-tmp', mountPath: '/tmp' },
    ],
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: `check-client-${number}`,
      namespace: namespaceOf(member),
      labels: CLIENT_LABELS,
    },
    spec: {
      nodeName: plan.node,
      // A restart would use the same IDs again.
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 1,
      tolerations: [{ operator: 'Exists' }],
      hostAliases: [...plan.hostAliases],
      securityContext,
      serviceAccountName,
      imagePullSecrets,
      containers: [client],
      volumes: [...shared, { name: 'check-tmp', emptyDir: {} }],
    },
  };
}

const isConfiguration = ({ secret, configMap, projected, downwardAPI }: Volume) =>
  (secret ?? configMap ?? projected ?? downwardAPI) !== undefined;

const selects = ({ metadata, spec }: Service, member: Pod) =>
  metadata.namespace === namespaceOf(member) &&
  spec?.selector !== undefined &&
  matches(selectorFromMap(spec.selector), member.metadata.labels);

/**
 * How a client reaches the members of one set: by their own names if it has a headless Service,
 * otherwise through the Services that select them, and by IP address as the last resort.
 */
export function hostsOf(members: readonly Pod[], services: readonly Service[]): string[] {
  const domainOf = (service: Service) =>
    `${nameOf(service)}.${namespaceOf(service)}.svc.cluster.local`;
  const selecting = services.filter((service) => members.some((pod) => selects(service, pod)));
  const headless = selecting.find(
    (service) =>
      service.spec?.clusterIP === 'None' && nameOf(service) === members[0]?.spec?.subdomain,
  );
  if (headless) return members.map((pod) => `${nameOf(pod)}.${domainOf(headless)}`);
  if (selecting.length > 0) return selecting.map(domainOf);
  return members.flatMap(({ status }) => status?.podIP ?? []);
}

/**
 * The names that a client on `node` still resolves when that node is cut off: those of all members,
 * and those of Services that had a member on the node. Its view is stale, as kube-proxy's would be.
 */
export function staleNames(
  node: string,
  members: readonly Pod[],
  services: readonly Service[],
): HostAlias[] {
  return members.flatMap((member) => {
    const { subdomain, nodeName } = member.spec ?? {};
    const namespace = namespaceOf(member);
    const selecting = services.filter((service) => nodeName === node && selects(service, member));
    const own = subdomain ? [`${nameOf(member)}.${subdomain}`] : [];
    const suffixes = ['', `.${namespace}`, `.${namespace}.svc`, `.${namespace}.svc.cluster.local`];
    const hostnames = [...own, ...selecting.map(nameOf)].flatMap((name) =>
      suffixes.map((suffix) => `${name}${suffix}`),
    );
    const ip = member.status?.podIP;
    return ip && hostnames.length > 0 ? [{ ip, hostnames }] : [];
  });
}
