// The objects that the pods of a workload refer to.
import { allContainers, type Workload } from '../../catalog/plan/data/workload.ts';

interface Reference {
  /** As `identityOf` gives it. */
  readonly identity: string;
  /** The pods start without it. */
  readonly isOptional: boolean;
}

type Named = { readonly name?: string | undefined; readonly optional?: boolean | undefined };

export function referencesOf(workload: Workload): Reference[] {
  const { pod, namespace } = workload;
  const volumes = pod.volumes ?? [];
  const projections = volumes.flatMap(({ projected }) => projected?.sources ?? []);
  const variables = allContainers(workload).flatMap(({ env = [] }) => env);
  const sources = allContainers(workload).flatMap(({ envFrom = [] }) => envFrom);
  const byKind: Record<string, (Named | undefined)[]> = {
    Secret: [
      ...volumes.map(({ secret }) => secret && { ...secret, name: secret.secretName }),
      ...projections.map(({ secret }) => secret),
      ...variables.map(({ valueFrom }) => valueFrom?.secretKeyRef),
      ...sources.map(({ secretRef }) => secretRef),
    ],
    ConfigMap: [
      ...[...volumes, ...projections].map(({ configMap }) => configMap),
      ...variables.map(({ valueFrom }) => valueFrom?.configMapKeyRef),
      ...sources.map(({ configMapRef }) => configMapRef),
    ],
    PersistentVolumeClaim: volumes.map((volume) => ({
      name: volume.persistentVolumeClaim?.claimName,
    })),
    // The `default` ServiceAccount counts as optional, because Kubernetes recreates it.
    ServiceAccount: [
      { name: pod.serviceAccountName, optional: pod.serviceAccountName === 'default' },
    ],
  };
  return Object.entries(byKind).flatMap(([kind, references]) =>
    references.flatMap((reference) =>
      reference?.name
        ? {
            identity: `${kind}/${namespace}/${reference.name}`,
            isOptional: reference.optional === true,
          }
        : [],
    ),
  );
}
