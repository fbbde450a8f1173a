// One CronJob of a backup schedule.
import {
  AZURE_IDENTITY_LABELS,
  NO_MESH_ANNOTATIONS,
  NO_MESH_LABELS,
  SCHEDULE_LABELS,
} from '../../core/api/ordinal/addon-marks.ts';
import type { SchedulePlan } from './backup-schedule-plan.ts';

/** The controller's image has no restic, so each pod copies it from restic's own image. */
const COPY_RESTIC =
  'cp "$(command -v restic)" /restic/ && { cp /etc/ssl/certs/ca-certificates.crt /restic/ 2>/dev/null || :; }';
const RESTIC_VARIABLES = {
  PATH: '/restic',
  TMPDIR: '/restic',
  RESTIC_CACHE_DIR: '/restic/cache',
  SSL_CERT_FILE: '/restic/ca-certificates.crt',
  GOMAXPROCS: '2',
};

/**
 * Requests native sidecars. If a policy injects a sidecar despite the opt-out, a native one does
 * not keep the Job from completing.
 */
const NATIVE_SIDECARS = {
  'sidecar.istio.io/nativeSidecar': 'true',
  'config.alpha.linkerd.io/proxy-enable-native-sidecar': 'true',
};
/** A Job that hangs is ended after this share of its period, so that the next one can start. */
const DEADLINE_SHARE = 0.85;

const podMetadataOf = ({ target }: SchedulePlan) => ({
  labels: {
    ...SCHEDULE_LABELS,
    ...NO_MESH_LABELS,
    ...(target.startsWith('restic:azure:') && AZURE_IDENTITY_LABELS),
  },
  annotations: { ...NO_MESH_ANNOTATIONS, ...NATIVE_SIDECARS },
});

/**
 * Escapes a container argument, because Kubernetes would expand `$(NAME)` and turn `$$` into `$`.
 */
const literal = (word: string) => word.replaceAll(/\$(?=[$(])/g, () => '$$');

/** `steps` has the arguments of each container, in the order in which they run. */
export function cronJobOf(
  plan: SchedulePlan,
  name: string,
  steps: Readonly<Record<string, string[] | undefined>>,
): object {
  const { namespace, image, schedule, claim, secrets, keySecret, resticImage } = plan;
  const volumes = [
    ...(claim ? [{ name: 'backups', persistentVolumeClaim: { claimName: claim } }] : []),
    ...(keySecret ? [{ name: 'keys', secret: { secretName: keySecret } }] : []),
    ...(plan.s3Secret ? [{ name: 's3', secret: { secretName: plan.s3Secret } }] : []),
    ...(resticImage ? [{ name: 'restic', emptyDir: {} }] : []),
  ];
  const common = {
    resources: {
      requests: { cpu: '100m', memory: '256Mi' },
      limits: { cpu: '2', memory: resticImage ? '2Gi' : '1Gi' },
    },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: volumes.map((volume) => ({ name: volume.name, mountPath: `/${volume.name}` })),
  };
  const variables = resticImage && { ...RESTIC_VARIABLES, ORDINAL_RESTIC_IMAGE: resticImage };
  const env = variables && Object.entries(variables).map(([key, value]) => ({ name: key, value }));
  const command = ['sh', '-c', literal(COPY_RESTIC)];
  const copying = resticImage ? [{ name: 'restic', image: resticImage, command, ...common }] : [];
  const containers = Object.entries(steps).map(([step, args = []]) => ({
    name: step,
    image,
    args: args.map(literal),
    ...(env && { env }),
    ...(secrets.length > 0 && {
      envFrom: secrets.map((secret) => ({ secretRef: { name: secret } })),
    }),
    ...common,
  }));
  const pod = {
    serviceAccountName: `${plan.name}-backup`,
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 120,
    securityContext: {
      runAsNonRoot: true,
      ...(!plan.openshift && { runAsUser: 65_534, fsGroup: 65_534 }),
      fsGroupChangePolicy: 'OnRootMismatch',
      seccompProfile: { type: 'RuntimeDefault' },
    },
    initContainers: [...copying, ...containers.slice(0, -1)],
    containers: containers.slice(-1),
    volumes,
  };
  const activeDeadlineSeconds = Math.round(plan.periodSeconds * DEADLINE_SHARE);
  const template = { metadata: podMetadataOf(plan), spec: pod };
  // The Job is never retried, because a retry would take another backup.
  const jobTemplate = { spec: { backoffLimit: 0, activeDeadlineSeconds, template } };
  const spec = { schedule, concurrencyPolicy: 'Forbid', jobTemplate };
  return { apiVersion: 'batch/v1', kind: 'CronJob', metadata: { name, namespace }, spec };
}
