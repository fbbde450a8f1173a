// Tells whether a CronJob reaches a volume through a larger folder of the same NFS server.
import type { CronJob, PersistentVolumeSpec } from '../../../../core/api/generated/types.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { podSpecOf } from '../content.ts';
import type { Volume } from '../volume.ts';

/** Such as `nas/volumes/wiki/`, so that a parent folder is a prefix. */
export function nfsFolderOf(
  { nfs, csi }: Pick<PersistentVolumeSpec, 'nfs' | 'csi'> = {},
  subPath = '',
): string | undefined {
  const { server = nfs?.server, share = nfs?.path, subdir, subDir } = csi?.volumeAttributes ?? {};
  if (!server || !share) return undefined;
  return `${[server.toLowerCase(), share, subdir ?? subDir, subPath].join('/')}/`.replaceAll(
    /\/+/g,
    '/',
  );
}

/** The folders that the CronJob mounts, directly or through a PVC. */
export function mountedNfsFolders(cronJob: CronJob, all: readonly Volume[]): string[] {
  const { initContainers = [], containers, volumes = [] } = podSpecOf(cronJob);
  const own = all.filter(({ workloads }) => workloads.includes(cronJob));
  return [...initContainers, ...containers]
    .flatMap(({ volumeMounts = [] }) => volumeMounts)
    .flatMap(({ name, subPath, subPathExpr }) => {
      const { nfs, persistentVolumeClaim } = volumes.find((volume) => volume.name === name) ?? {};
      const claimed = own.find(({ claim }) => nameOf(claim) === persistentVolumeClaim?.claimName);
      return nfsFolderOf(claimed?.persistent?.spec ?? { nfs }, subPath ?? subPathExpr) ?? [];
    });
}
