// Finds the Secrets and ConfigMaps that a pod needs in order to start.
import type { PodSpec } from '../../generated/types.ts';

export interface RequiredObject {
  readonly kind: 'Secret' | 'ConfigMap';
  readonly name: string;
  readonly keys: readonly string[];
}

interface Reference {
  readonly name?: string | undefined;
  readonly secretName?: string | undefined;
  readonly key?: string | undefined;
  readonly items?: readonly { readonly key: string }[] | undefined;
  readonly optional?: boolean | undefined;
}

/** The Secrets and ConfigMaps without which the kubelet starts no container. */
export function requiredObjects(spec: PodSpec | undefined): RequiredObject[] {
  const { containers = [], initContainers = [], volumes = [] } = spec ?? {};
  const all = [...initContainers, ...containers];
  const mounted = all.flatMap(({ volumeMounts = [] }) => volumeMounts).map(({ name }) => name);
  const files = volumes
    .filter(({ name }) => mounted.includes(name))
    .flatMap((volume) => [volume, ...(volume.projected?.sources ?? [])]);
  const values = all.flatMap(({ env = [] }) => env).flatMap(({ valueFrom }) => valueFrom ?? []);
  const sources = all.flatMap(({ envFrom = [] }) => envFrom);
  const required = (kind: RequiredObject['kind'], references: (Reference | undefined)[]) =>
    references.flatMap((reference) => {
      const { secretName, name = secretName, key, items = [], optional } = reference ?? {};
      const keys = key === undefined ? items.map((item) => item.key) : [key];
      return name && !optional ? { kind, name, keys } : [];
    });
  return [
    ...required('Secret', [
      ...files.map(({ secret }) => secret),
      ...values.map(({ secretKeyRef }) => secretKeyRef),
      ...sources.map(({ secretRef }) => secretRef),
    ]),
    ...required('ConfigMap', [
      ...files.map(({ configMap }) => configMap),
      ...values.map(({ configMapKeyRef }) => configMapKeyRef),
      ...sources.map(({ configMapRef }) => configMapRef),
    ]),
  ];
}
