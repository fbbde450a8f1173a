// The guard sidecar of a fenced member (OS-601, OS-606). It holds a Lease that is named after the
// pod, and kills the other containers when it cannot renew that Lease.
import type { Container, Pod, PodSpec, Volume } from '../../../../core/api/generated/types.ts';
import type { GuardProgram } from '../snapshot.ts';

const GUARD = 'ordinal-guard';
/**
 * The guard listens on this port once it holds the lease, which lets the kubelet start the other
 * containers.
 */
const GUARD_PORT = 10_977;
/** The guard's mount of the volume through which it allows containers to start. */
export const FENCE_FOLDER = '/run/ordinal-fence';
/**
 * A subPath of the fence volume that the other containers mount. While its parent is not a
 * directory, the mount fails and they cannot start.
 */
export const FENCE_GATE_SUBPATH = 'gate/open';
const FENCE_VOLUME = 'ordinal-fence';

/**
 * The guard's own ServiceAccount token volume, because hardened pods turn off the automatic token
 * mount.
 */
const TOKEN_VOLUME: Volume = {
  name: 'ordinal-guard-token',
  projected: {
    sources: [
      { serviceAccountToken: { path: 'token', expirationSeconds: 3607 } },
      { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
      {
        downwardAPI: {
          items: [{ path: 'namespace', fieldRef: { fieldPath: 'metadata.namespace' } }],
        },
      },
    ],
  },
};
const TOKEN_FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount';

export function addGuard(spec: PodSpec, program: GuardProgram, leaseSeconds: number): PodSpec {
  const gate = {
    name: FENCE_VOLUME,
    mountPath: FENCE_FOLDER,
    subPath: FENCE_GATE_SUBPATH,
    readOnly: true,
  };
  const behindGate = (container: Container): Container => ({
    ...container,
    volumeMounts: [...(container.volumeMounts ?? []), gate],
  });
  const { initContainers = [], containers, volumes = [] } = spec;
  const user = commonUser(spec, [...initContainers, ...containers]);
  return {
    ...spec,
    shareProcessNamespace: true,
    volumes: [...volumes, { name: FENCE_VOLUME, emptyDir: {} }, TOKEN_VOLUME],
    initContainers: [guardOf(program, { leaseSeconds, user }), ...initContainers.map(behindGate)],
    containers: containers.map(behindGate),
  };
}

const userOf = (spec: PodSpec, { securityContext }: Container) =>
  securityContext?.runAsUser ?? spec.securityContext?.runAsUser;

/**
 * The UID that all containers share, or 0 if their users differ or are left to their images. The
 * guard runs as this user, because only root with CAP_KILL may kill another user's processes.
 */
function commonUser(spec: PodSpec, containers: readonly Container[]): number {
  const [user = 0, ...others] = new Set(containers.map((container) => userOf(spec, container)));
  return others.length === 0 ? user : 0;
}

function guardOf(
  { image, command }: GuardProgram,
  { leaseSeconds, user }: { readonly leaseSeconds: number; readonly user: number },
): Container {
  const field = (name: string, fieldPath: string) => ({
    name,
    valueFrom: { fieldRef: { fieldPath } },
  });
  return {
    name: GUARD,
    image,
    ...(command ? { command: [...command] } : {}),
    args: ['guard', '--lease-duration', `${leaseSeconds}s`, '--port', `${GUARD_PORT}`],
    restartPolicy: 'Always',
    env: [
      field('POD_NAMESPACE', 'metadata.namespace'),
      field('POD_NAME', 'metadata.name'),
      field('POD_UID', 'metadata.uid'),
    ],
    startupProbe: { tcpSocket: { port: GUARD_PORT }, periodSeconds: 1, failureThreshold: 3600 },
    // The guard has resource limits only where the namespace requires them, because a throttled or
    // OOM-killed guard cannot fence.
    resources: { requests: { cpu: '10m', memory: '64Mi' } },
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: {
      runAsUser: user,
      runAsNonRoot: user !== 0,
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      seccompProfile: { type: 'RuntimeDefault' },
      capabilities: { drop: ['ALL'], ...(user === 0 ? { add: ['KILL'] } : {}) },
    },
    volumeMounts: [
      { name: FENCE_VOLUME, mountPath: FENCE_FOLDER },
      { name: TOKEN_VOLUME.name, mountPath: TOKEN_FOLDER, readOnly: true },
    ],
  };
}

export const guardContainerOf = ({ spec }: Pod) =>
  spec?.initContainers?.find(({ name }) => name === GUARD);

/**
 * The Lease duration that the pod's guard uses. Undefined if the pod would not stop by itself,
 * because it was created before `fencing` was set or its guard cannot kill one of its containers.
 */
export function fencedSecondsOf(pod: Pod): number | undefined {
  const { spec } = pod;
  const guard = guardContainerOf(pod);
  if (!spec || !guard) return undefined;
  const isBehindGate = ({ volumeMounts = [] }: Container) =>
    volumeMounts.some(
      ({ name, subPath }) => name === FENCE_VOLUME && subPath === FENCE_GATE_SUBPATH,
    );
  const fenced = [...(spec.initContainers ?? []), ...spec.containers].filter(isBehindGate);
  const user = userOf(spec, guard);
  if (user !== 0 && user !== commonUser(spec, fenced)) return undefined;
  const args = guard.args ?? [];
  return Number.parseInt(args[args.indexOf('--lease-duration') + 1] ?? '', 10) || undefined;
}

/**
 * The Lease holder identity that the controller writes to revoke the lease from this pod. The pod's
 * guard stops when it sees this identity.
 */
export const revokedHolderFor = (podUid: string) => `revoked/${podUid}`;
/**
 * A Lease holder identity meaning that this pod has surely stopped, so its successor need not wait.
 */
export const expiredHolderFor = (podUid: string) => `expired/${podUid}`;

export const isLeaseFreeFor = (podUid: string, holder: string) =>
  holder.startsWith(expiredHolderFor('')) && holder !== expiredHolderFor(podUid);
