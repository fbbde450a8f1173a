// Finds the keys of ConfigMaps and Secrets that a container reads only when it starts: those of
// its variables and its subPath mounts. The kubelet updates all other mounted files.
import type { Container, PodSpec, VolumeMount } from '../../../../core/api/generated/types.ts';

export interface ConfigKey {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  readonly key: string;
  readonly isRemoved?: boolean;
}

export function readsOnlyAtStart(spec: PodSpec | undefined, config: ConfigKey): boolean {
  const { containers = [], initContainers = [], volumes = [] } = spec ?? {};
  return [...initContainers, ...containers].some(
    (container) =>
      feedsVariable(container, config) ||
      (container.volumeMounts ?? []).some((mount) => feedsSubPath(mount, volumes, config)),
  );
}

function feedsVariable({ env = [], envFrom = [] }: Container, { kind, name, key }: ConfigKey) {
  const isSelected = env.some(({ valueFrom }) => {
    const selector = kind === 'Secret' ? valueFrom?.secretKeyRef : valueFrom?.configMapKeyRef;
    return selector?.name === name && selector.key === key;
  });
  const isImported = envFrom.some(({ secretRef, configMapRef, prefix = '' }) => {
    const source = kind === 'Secret' ? secretRef : configMapRef;
    const isOverridden = env.some((variable) => variable.name === prefix + key);
    return source?.name === name && !isOverridden;
  });
  return isSelected || isImported;
}

function feedsSubPath(
  { name: volumeName, subPath, subPathExpr }: VolumeMount,
  volumes: NonNullable<PodSpec['volumes']>,
  { kind, name, key }: ConfigKey,
): boolean {
  const volume = volumes.find((candidate) => candidate.name === volumeName);
  if (!volume || (!subPath && !subPathExpr)) return false;
  const secret = volume.secret && { ...volume.secret, name: volume.secret.secretName };
  const sources = [{ secret, configMap: volume.configMap }, ...(volume.projected?.sources ?? [])];
  const paths = sources.flatMap((projection) => {
    const source = kind === 'Secret' ? projection.secret : projection.configMap;
    if (source?.name !== name) return [];
    if (!source.items?.length) return [key];
    return source.items.filter((item) => item.key === key).map(({ path }) => path);
  });
  // The variables of a subPathExpr may select any file that begins with the text before them.
  const [start = '', variable] = (subPathExpr ?? '').split('$(');
  if (variable !== undefined) return paths.some((path) => path.startsWith(start));
  const mounted = asFolder(subPath || start);
  return paths.some((path) => asFolder(path).startsWith(mounted));
}

/** `./conf//redis.conf` becomes `conf/redis.conf/`. */
const asFolder = (path: string) =>
  path
    .split('/')
    .filter((part) => part !== '' && part !== '.')
    .map((part) => `${part}/`)
    .join('');
