// Gives pods their service account, its pull secrets and the volume with its token (API-1108).
import { isMirrorPod } from '../../../core/api/core/pod/mirror-pod.ts';
import type {
  Container,
  Namespace,
  Pod,
  PodSpec,
  ServiceAccount,
  Volume,
} from '../../../core/api/generated/types.ts';
import { namespaces, serviceAccounts } from '../../../core/api/resources.ts';
import { nameSuffix } from '../../../core/base/random.ts';
import { objectKey } from '../registry/object-keys.ts';
import { getObject } from '../registry/object-store.ts';
import {
  admissionForbiddenError,
  asRequestFor,
  type AdmissionRequest,
} from './admission-request.ts';

const DEFAULT_NAME = 'default';
const VOLUME_PREFIX = 'kube-api-access-';
const MOUNT_PATH = '/var/run/secrets/kubernetes.io/serviceaccount';
/**
 * The lifetime of the default token, about one hour. The kubelet renews it after 80% of that time.
 * The unusual value identifies these default tokens.
 */
const TOKEN_SECONDS = 3607;
/** The file mode 0644, in decimal. */
const FILE_MODE = 420;

/** Kubernetes looks for the account `default` ten times, 100 to 200 ms apart. */
const DEFAULT_ACCOUNT_WAIT_MS = 1500;

/**
 * Waits for the ServiceAccount `default`, which a controller creates shortly after its namespace.
 * Returns a promise only if the pod needs that account and it is missing. The promise resolves when
 * the account exists or the wait times out.
 */
export function awaitDefaultAccount(request: AdmissionRequest): Promise<void> | undefined {
  const pod = asRequestFor<Pod>(request, 'pods', 'create')?.object;
  if (!pod?.spec || isMirrorPod(pod)) return undefined;
  if ((pod.spec.serviceAccountName || DEFAULT_NAME) !== DEFAULT_NAME) return undefined;
  const { store, clock } = request.context;
  const { namespace } = request.target.info;
  const key = objectKey(serviceAccounts, { namespace, name: DEFAULT_NAME });
  if (store.get(key)) return undefined;
  const place = { resource: namespaces, namespace: '', name: namespace };
  if (getObject<Namespace>(store, place)?.object.status?.phase !== 'Active') return undefined;
  return new Promise((resolve) => {
    const finish = () => {
      watch.stop();
      timer.cancel();
      resolve();
    };
    const events = () => {
      if (store.get(key)) finish();
    };
    const watch = store.watch(key, store.revision, { events, end: finish });
    const timer = clock.schedule(DEFAULT_ACCOUNT_WAIT_MS, finish);
  });
}

/** Throws 403 when the account does not exist. */
export function serviceAccount(request: AdmissionRequest): void {
  const pod = asRequestFor<Pod>(request, 'pods', 'create')?.object;
  if (!pod?.spec || isMirrorPod(pod)) return;
  const { spec } = pod;
  if ((spec.serviceAccountName ?? '') === '') spec.serviceAccountName = DEFAULT_NAME;
  const name = spec.serviceAccountName ?? DEFAULT_NAME;
  spec.serviceAccount = name;
  const account = lookUp(request, name);
  if (spec.automountServiceAccountToken ?? account.automountServiceAccountToken ?? true) {
    mountToken(spec, `${VOLUME_PREFIX}${nameSuffix(request.context.random)}`);
  }
  if ((spec.imagePullSecrets ?? []).length === 0 && account.imagePullSecrets !== undefined) {
    spec.imagePullSecrets = account.imagePullSecrets.map((secret) => ({ ...secret }));
  }
}

function lookUp(request: AdmissionRequest, name: string): ServiceAccount {
  const { namespace } = request.target.info;
  const target = { resource: serviceAccounts, namespace, name };
  const stored = getObject<ServiceAccount>(request.context.store, target);
  if (stored) return stored.object;
  const why = `serviceaccount ${JSON.stringify(name)} not found`;
  throw admissionForbiddenError(
    request,
    `error looking up service account ${namespace}/${name}: ${why}`,
  );
}

function mountToken(spec: PodSpec, newName: string): void {
  const existing = spec.volumes?.find((volume) => volume.name.startsWith(VOLUME_PREFIX));
  const name = existing?.name ?? newName;
  const containers = [...(spec.initContainers ?? []), ...(spec.containers ?? [])];
  const mounted = containers.filter((container) => addMount(container, name));
  if (mounted.length > 0 && !existing) spec.volumes = [...(spec.volumes ?? []), tokenVolume(name)];
}

/**
 * Mounts the token volume, unless the container already has a mount at that path. Returns true if a
 * mount was added.
 */
function addMount(container: Container, name: string): boolean {
  const own = container.volumeMounts ?? [];
  if (own.some((mount) => mount.mountPath === MOUNT_PATH)) return false;
  container.volumeMounts = [...own, { name, readOnly: true, mountPath: MOUNT_PATH }];
  return true;
}

function tokenVolume(name: string): Volume {
  const sources = [
    { serviceAccountToken: { expirationSeconds: TOKEN_SECONDS, path: 'token' } },
    { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
    {
      downwardAPI: {
        items: [
          { path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } },
        ],
      },
    },
  ];
  return { name, projected: { sources, defaultMode: FILE_MODE } };
}
