// The one pod through which backup, restore, move and storage class migration reach volumes.
import { aggregateResources } from '../../api/core/pod/pod-resources.ts';
import type {
  Container,
  LabelSelector,
  PersistentVolumeClaim,
  PodSpec,
  PodTemplateSpec,
  SELinuxOptions,
} from '../../api/generated/types.ts';
import {
  AZURE_IDENTITY_LABELS,
  NO_MESH_ANNOTATIONS,
  NO_MESH_LABELS,
} from '../../api/ordinal/addon-marks.ts';
import { NEVER_READY_GATE } from '../../api/ordinal/restore-marks.ts';
import { helperResources, type NamespaceLimits } from './helper-resources.ts';
import { seLinuxOptionsOf, type MemberBlueprint, type UserIds } from './member.ts';
import {
  PLACED_AS_MEMBER_LABEL,
  placementOf,
  schedulingLabelsOf,
  termAgainstReplacementPod,
  type Placement,
} from './placement.ts';

/** Has GNU tar, gzip, the core utilities and Node.js, for amd64 and arm64. */
export const DEFAULT_HELPER_IMAGE = 'docker.io/library/node:22-bookworm-slim';

export interface HelperVolume {
  readonly name: string;
  readonly claim: string;
  /** Absent: the volume is not mounted, and only limits where the pod can be scheduled. */
  readonly path?: string;
  readonly isRaw?: boolean;
  readonly readOnly?: boolean;
}

/** True for a ReadWriteOncePod PVC, which no helper can mount while its member runs. */
export const isReadWriteOncePod = ({ spec }: PersistentVolumeClaim) =>
  spec?.accessModes?.includes('ReadWriteOncePod') === true;

export interface HelperPodRequest {
  readonly member: MemberBlueprint;
  readonly placement: Placement;
  readonly volumes: readonly HelperVolume[];
  readonly container: Required<Pick<Container, 'name' | 'image' | 'command'>>;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
  /** New pods that match these selectors cannot be scheduled while this helper runs. */
  readonly blocks?: readonly LabelSelector[] | undefined;
  readonly memoryLimit?: string | undefined;
  /** How many helpers run in the namespace at the same time. Default: 1. */
  readonly count?: number | undefined;
}

/** What was read from the cluster, and who the pod runs as. */
export interface HelperSettings extends NamespaceLimits {
  /** The image pull Secrets of the member's ServiceAccount. */
  readonly pullSecrets: NonNullable<PodSpec['imagePullSecrets']>;
  readonly user: 'root' | UserIds;
  /** The level that the container runtime has given the running member. */
  readonly seLinuxLevel?: string | undefined;
  readonly serviceAccountName?: string | undefined;
}

const DO_NOT_EVICT = {
  'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false',
  'karpenter.sh/do-not-disrupt': 'true',
};

export function helperPod(request: HelperPodRequest, settings: HelperSettings): PodTemplateSpec {
  const { member, placement, volumes } = request;
  const own = member.template.spec;
  const pullSecrets = [...(own?.imagePullSecrets ?? []), ...settings.pullSecrets];
  const pullSecretNames = new Set(pullSecrets.map(({ name }) => name));
  return {
    metadata: {
      labels: {
        ...temporaryLabelsOf(request),
        ...NO_MESH_LABELS,
        ...(settings.serviceAccountName && AZURE_IDENTITY_LABELS),
        ...request.labels,
      },
      annotations: { ...NO_MESH_ANNOTATIONS, ...DO_NOT_EVICT, ...request.annotations },
    },
    spec: {
      ...withBlocking(placementOf(member, placement), request),
      hostUsers: own?.hostUsers,
      imagePullSecrets: [...pullSecretNames].map((name) => ({ name })),
      securityContext: podSecurityOf(request, settings),
      ...(settings.serviceAccountName && { serviceAccountName: settings.serviceAccountName }),
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      readinessGates: [NEVER_READY_GATE],
      terminationGracePeriodSeconds: 1,
      containers: [containerOf(request, settings)],
      volumes: volumes.map((volume) => ({
        name: volume.name,
        persistentVolumeClaim: {
          claimName: volume.claim,
          readOnly: isReadOnlyForDriver(volume, member),
        },
      })),
    },
  };
}

/**
 * Whether to request the PVC as read-only from the storage driver. Some drivers mount the device
 * once for each pod, and Linux refuses to mount one device both read-only and read-write. So the
 * helper requests the same mode as the member, and relies on a read-only volumeMount instead.
 */
function isReadOnlyForDriver(
  { claim, readOnly, isRaw }: HelperVolume,
  member: MemberBlueprint,
): boolean {
  const { volumes = [] } = member.pod?.spec ?? member.template.spec ?? {};
  const own = volumes.find((volume) => volume.persistentVolumeClaim?.claimName === claim);
  return !!readOnly && !!(isRaw || own?.persistentVolumeClaim?.readOnly);
}

/** The labels that the pod needs only until it, and its fellow helpers, are scheduled. */
export function temporaryLabelsOf({
  member,
  placement,
}: Pick<HelperPodRequest, 'member' | 'placement'>): Record<string, string> {
  if (placement !== 'as-member') return {};
  return { ...schedulingLabelsOf(member), [PLACED_AS_MEMBER_LABEL]: 'true' };
}

function withBlocking(spec: Partial<PodSpec>, request: HelperPodRequest): Partial<PodSpec> {
  if (!request.blocks) return spec;
  const required = request.blocks.map(termAgainstReplacementPod);
  const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: required };
  return { ...spec, affinity: { ...spec.affinity, podAntiAffinity } };
}

function containerOf(request: HelperPodRequest, settings: HelperSettings): Container {
  const { member, placement, volumes, memoryLimit, count = 1 } = request;
  const { spec } = member.template;
  const requests =
    spec && placement === 'as-member'
      ? { ...aggregateResources(spec, 'requests'), ...spec.resources?.requests }
      : undefined;
  const mounted = volumes.flatMap(({ path, ...volume }) => (path ? [{ ...volume, path }] : []));
  return {
    ...request.container,
    resources: helperResources(settings, { requests, memoryLimit, count }),
    securityContext: {
      allowPrivilegeEscalation: false,
      seLinuxOptions: withLevel(seLinuxOptionsOf(member), settings.seLinuxLevel),
      // Root needs the default capabilities to read any file and to set owners.
      ...(settings.user !== 'root' && { capabilities: { drop: ['ALL'] } }),
    },
    volumeMounts: mounted
      .filter(({ isRaw }) => !isRaw)
      .map(({ name, path, readOnly = false }) => ({ name, mountPath: path, readOnly })),
    volumeDevices: mounted
      .filter(({ isRaw }) => isRaw)
      .map(({ name, path }) => ({ name, devicePath: path })),
    terminationMessagePolicy: 'FallbackToLogsOnError',
  };
}

const withLevel = (options: SELinuxOptions | undefined, level: string | undefined) =>
  level === undefined ? options : { ...options, level };

function podSecurityOf(
  { member, volumes }: HelperPodRequest,
  { user, seLinuxLevel }: HelperSettings,
): PodSpec['securityContext'] {
  const own = (member.pod?.spec ?? member.template.spec)?.securityContext ?? {};
  const common = {
    seccompProfile: { type: 'RuntimeDefault' },
    // The pod's level also decides how the runtime labels what its containers share.
    seLinuxOptions: withLevel(own.seLinuxOptions, seLinuxLevel),
    seLinuxChangePolicy: own.seLinuxChangePolicy,
    // Avoid a recursive change of owners if admission adds an fsGroup, as it does on OpenShift.
    fsGroupChangePolicy: 'OnRootMismatch',
  };
  if (user === 'root') return { ...common, runAsUser: 0, runAsGroup: 0 };
  const { fsGroup, supplementalGroups = [] } = own;
  // Set fsGroup only if the helper writes. With fsGroup, the kubelet changes the owners and modes
  // of files, which must not happen while the member is running.
  const writes = volumes.some(({ path, readOnly }) => path !== undefined && !readOnly);
  const groups =
    writes && fsGroup !== undefined
      ? { fsGroup, supplementalGroups }
      : {
          supplementalGroups: [...supplementalGroups, ...(fsGroup === undefined ? [] : [fsGroup])],
        };
  return { ...common, ...groups, runAsNonRoot: true, runAsUser: user.uid, runAsGroup: user.gid };
}
