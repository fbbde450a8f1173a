// Lists the files that a pod's running containers have written, and the kind of storage that holds
// each file.
import { claimNameOf } from '../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../core/api/generated/types.ts';
import { uidOf } from '../../core/api/meta/object.ts';
import type {
  ContainerFiles,
  WrittenFile,
  WrittenFiles,
} from '../../core/api/ordinal/written-files.ts';
import { listFiles } from './list-files.ts';
import { allContainers } from './plan/pod-snapshot.ts';
import type { ContainerRuntime } from './runtime/runtime.ts';
import { readWritableMounts, type WritableMount } from './runtime/writable-places.ts';
import { storedFileLister, type VolumeLister } from './stored-files.ts';
import { isInside } from './volume/sub-path.ts';

/** Undefined if the runtime cannot tell. */
export async function writtenFiles(
  runtime: Pick<ContainerRuntime, 'listContainers' | 'ownFiles' | 'abilities'>,
  pod: Pod,
  isStored = false,
): Promise<WrittenFiles | undefined> {
  if (!runtime.abilities.mounts) return undefined;
  const running = runtime
    .listContainers(uidOf(pod))
    .filter(({ state }) => state === 'running')
    .map(({ id, name }) => ({ name, places: readWritableMounts(runtime.ownFiles(id)) }));
  const containers: ContainerFiles[] = [];
  const listClaim = isStored ? storedFileLister() : listFiles;
  for (const { name, places } of running) {
    if (!places) return undefined;
    containers.push(await filesOf(pod, name, { places, listClaim }));
  }
  return { containers };
}

async function filesOf(
  pod: Pod,
  name: string,
  { places, listClaim }: { places: readonly WritableMount[]; listClaim: VolumeLister },
): Promise<ContainerFiles> {
  const files: WrittenFile[] = [];
  let truncated = false;
  let claimsTruncated = false;
  for (const [index, place] of places.entries()) {
    const { at, source } = place;
    const storage = storageOf(pod, name, place);
    const later = places.slice(index + 1).map((other) => other.at);
    if (source === undefined || !storage || later.some((top) => isInside(top, at))) continue;
    const isClaim = storage.storage === 'claim';
    const listing = await (isClaim ? listClaim : listFiles)(source, { at, hidden: new Set(later) });
    // Modifies the entries in place, because copying a million of them would take seconds.
    for (const file of listing.files) files.push(Object.assign(file, storage));
    truncated ||= listing.truncated;
    claimsTruncated ||= isClaim && listing.truncated;
  }
  files.sort((a, b) => (a.path < b.path ? -1 : 1));
  return { name, truncated, ...(claimsTruncated && { claimsTruncated }), files };
}

/** Undefined for volumes of other types, such as host paths. */
function storageOf(
  pod: Pod,
  container: string,
  { mountPath, isImageVolume }: WritableMount,
): Pick<WrittenFile, 'storage' | 'volume'> | undefined {
  if (mountPath === undefined) return { storage: isImageVolume ? 'imageVolume' : 'container' };
  const mount = allContainers(pod)
    .find(({ name }) => name === container)
    ?.volumeMounts?.find((volumeMount) =>
      [volumeMount.mountPath, `/${volumeMount.mountPath}`].includes(mountPath),
    );
  const volume = pod.spec?.volumes?.find(({ name }) => name === mount?.name);
  if (!volume) return undefined;
  if (claimNameOf(pod, volume) !== undefined) return { storage: 'claim', volume: volume.name };
  return volume.emptyDir && { storage: 'emptyDir', volume: volume.name };
}
