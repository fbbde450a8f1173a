// Limits the Secrets of a pod, as upstream's ServiceAccount plugin does before and after mutation.
// Mirror pods may use no Secrets, and a ServiceAccount can restrict its pods to the Secrets that it
// lists.
import { isMirrorPod } from '../../../core/api/core/pod/mirror-pod.ts';
import { podReferences } from '../../../core/api/core/pod/pod-references.ts';
import type { Container, Pod, PodSpec, ServiceAccount } from '../../../core/api/generated/types.ts';
import { serviceAccounts } from '../../../core/api/resources.ts';
import { getObject } from '../registry/object-store.ts';
import {
  admissionForbiddenError,
  asRequestFor,
  asSubresourceRequest,
  type AdmissionStep,
} from './admission-request.ts';

const ENFORCED = 'kubernetes.io/enforce-mountable-secrets';
const TRUE: readonly string[] = ['1', 't', 'T', 'true', 'TRUE', 'True'];

/** Throws 403. */
export const enforceMountableSecrets: AdmissionStep = (request) => {
  const fresh = asRequestFor<Pod>(request, 'pods', 'create')?.object;
  const pod = fresh ?? asSubresourceRequest<Pod>(request, 'pods', 'ephemeralcontainers')?.object;
  if (!pod?.spec) return;
  if (fresh && isMirrorPod(fresh)) {
    const what = forbiddenInMirror(fresh);
    if (what !== undefined) throw admissionForbiddenError(request, `a mirror pod may not ${what}`);
    return;
  }
  const name = pod.spec.serviceAccountName ?? '';
  const target = { resource: serviceAccounts, namespace: request.target.info.namespace, name };
  const account = getObject<ServiceAccount>(request.context.store, target)?.object;
  if (!account || !TRUE.includes(account.metadata.annotations?.[ENFORCED] ?? '')) return;
  const refuseFirst = ([foreign]: readonly string[], kind: string) => {
    if (foreign === undefined) return;
    const why = `because service account ${name} does not reference that ${kind}`;
    throw admissionForbiddenError(request, `${foreign} is not allowed ${why}`);
  };
  const own = namesIn(account.secrets);
  if (!fresh) {
    const { ephemeralContainers } = pod.spec;
    return refuseFirst(foreignIn('ephemeral container', ephemeralContainers, own), 'secret');
  }
  refuseFirst(foreignSecrets(pod.spec, own), 'secret');
  const pulling = namesIn(account.imagePullSecrets);
  const pulled = (pod.spec.imagePullSecrets ?? []).flatMap(({ name: secret = '' }, index) =>
    pulling.has(secret) ? [] : [`imagePullSecrets[${index}].name="${secret}"`],
  );
  refuseFirst(pulled, 'imagePullSecret');
};

function forbiddenInMirror(pod: Pod): string | undefined {
  if ((pod.spec?.serviceAccountName ?? '') !== '') return 'reference service accounts';
  if (podReferences(pod).secrets.size > 0) return 'reference secrets';
  const sources = (pod.spec?.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? []);
  const hasToken = sources.some(({ serviceAccountToken }) => serviceAccountToken);
  return hasToken ? 'use ServiceAccountToken volume projections' : undefined;
}

function namesIn(
  references: readonly { readonly name?: string | undefined }[] = [],
): ReadonlySet<string> {
  return new Set(references.map(({ name = '' }) => name));
}

/** Describes each place where the pod uses a Secret that its ServiceAccount does not list. */
function foreignSecrets(spec: PodSpec, own: ReadonlySet<string>): string[] {
  const mounted = (spec.volumes ?? []).flatMap(({ secret }) => secret?.secretName ?? []);
  return [
    ...mounted
      .filter((name) => !own.has(name))
      .map((name) => `volume with secret.secretName="${name}"`),
    ...foreignIn('init container', spec.initContainers, own),
    ...foreignIn('container', spec.containers, own),
  ];
}

function foreignIn(
  kind: string,
  containers: readonly Pick<Container, 'name' | 'env' | 'envFrom'>[] = [],
  own: ReadonlySet<string>,
): string[] {
  return containers.flatMap((container) => {
    const named = [
      ...(container.env ?? []).map(({ name, valueFrom }) => ({
        place: `envVar ${name}`,
        secret: valueFrom?.secretKeyRef,
      })),
      ...(container.envFrom ?? []).map(({ secretRef }) => ({
        place: 'envFrom',
        secret: secretRef,
      })),
    ];
    return named
      .filter(({ secret }) => secret && !own.has(secret.name ?? ''))
      .map(({ place, secret }) => {
        const what = `referencing secret.secretName="${secret?.name ?? ''}"`;
        return `${kind} ${container.name} with ${place} ${what}`;
      });
  });
}
