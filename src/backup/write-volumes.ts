// The data of claims of one namespace, as they are at one moment, into a backup.
import type { PersistentVolumeClaim } from '../api/generated/types.ts';
import { nameOf, namespaceOf } from '../api/meta/object.ts';
import { isBlock } from '../api/storage/volume-disk.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import { sha256, stateFile } from './backup-format.ts';
import { freezeClaims, type ClaimGroup } from './frozen-claims.ts';
import { partWriter, type PartWriterOptions } from './part-writer.ts';
import { reuseVolume, stateOf } from './unchanged-volume.ts';
import { CHOOSE_COMPRESSION, compressionOf, packScript } from './volume-archive.ts';
import { createVolumePod } from './volume-pod.ts';
import type { Work } from './work.ts';

export async function writeVolumes(
  cluster: OpenCluster,
  groups: readonly ClaimGroup[],
  { signal, warn, ...options }: PartWriterOptions & Work,
): Promise<void> {
  const claims = groups.flatMap((group) => group.claims);
  const isRaw = claims.map(isBlock);
  const namespace = namespaceOf(claims[0] ?? {});
  const pod = await createVolumePod(cluster, {
    namespace,
    claims: (job) => claims.map((_, index) => `${job}-${index}`),
    isRaw: (index) => isRaw[index] === true,
    readOnly: true,
    signal,
    warn,
  });
  try {
    const copyName = (claim: PersistentVolumeClaim) => pod.claims[claims.indexOf(claim)] ?? '';
    await freezeClaims(cluster.client, groups, { owner: pod.owner, copyName, signal });
    await pod.started();
    const compression = compressionOf(await pod.run(CHOOSE_COMPRESSION));
    for (const [index, claim] of claims.entries()) {
      const [volume, path] = [{ namespace, claim: nameOf(claim) }, `/volumes/${index}`];
      const state = await stateOf(claim, { pod, path });
      if (state !== undefined) {
        options.sums.set(stateFile(volume), sha256(state));
        await options.draft.write(stateFile(volume), Buffer.from(state));
        if (await reuseVolume(volume, state, options)) continue;
      }
      const packing = { kind: isRaw[index] ? 'raw' : 'tar', compression } as const;
      const writer = partWriter({ ...volume, ...packing }, options);
      await pod.run(packScript(path, packing), { onStdout: writer.push });
      await writer.end();
    }
  } finally {
    await pod.remove();
  }
}
