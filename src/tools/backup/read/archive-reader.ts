// Gets volumes out of a backup in the plain format. The archives pass through this machine.
import { repeatIfBroken } from '../../../core/volume-copy/broken-script.ts';
import type { Shell } from '../../../core/volume-copy/helper-job.ts';
import type { OperationContext } from '../../../core/volume-copy/operation-context.ts';
import {
  checkReplacement,
  replaceVolumeContents,
  stageArchive,
  removeStagedFiles,
} from '../../../core/volume-copy/replace-volume.ts';
import {
  checkTools,
  emptyVolume,
  writeArchive,
  type ImageTools,
} from '../../../core/volume-copy/volume-archive.ts';
import { writable } from '../../../core/volume-guard/plan/reason.ts';
import type { StoredVolumeFiles } from '../format/backup-format.ts';
import { visitArchive } from '../format/visit-archive.ts';
import type { VolumeReader, VolumeTarget } from '../format/volume-data.ts';
import { ownerOfArchive } from './archive-owner.ts';

type Data = (volume: StoredVolumeFiles) => AsyncIterable<Buffer>;

export function archiveReader(backup: string, data: Data): VolumeReader {
  return {
    helper: {},
    isFetchedByHelper: false,
    ownerOf: (volume, fsGroup) => ownerOfArchive(data(volume), { ...volume, fsGroup }),
    check: (volume, work) => readAll(data(volume), work),
    visit: (volume, visit, work) =>
      visitArchive({ backup, volume, parts: data(volume) }, visit, work),
    async open({ shell, volumes }, work) {
      const tools = await checkTools(
        shell,
        volumes.map(({ kind }) => kind),
      );
      return targetOf({ shell, tools, data }, work);
    },
  };
}

async function readAll(parts: AsyncIterable<Buffer>, { signal }: OperationContext): Promise<void> {
  for await (const _part of parts) signal.throwIfAborted();
}

function targetOf(
  { shell, tools, data }: { shell: Shell; tools: ImageTools; data: Data },
  work: OperationContext,
): VolumeTarget {
  return {
    check: (volume) => readAll(data(volume), work),
    async fill({ volume, path, claim }, checkUnused) {
      const mounted = { ...volume, claim, path, tools };
      await repeatIfBroken(async (isRepeated) => {
        if (isRepeated) await checkUnused();
        if (isRepeated || volume.kind === 'raw') await emptyVolume(shell, mounted);
        await writeArchive(shell, { ...mounted, data: data(volume) }, work);
      });
    },
    async planReplacement({ volume, path, claim }) {
      const mounted = { ...volume, claim, path, tools, open: () => data(volume) };
      const checked = await checkReplacement(shell, mounted, work);
      let isStaged = false;
      return {
        stage: async () => void (isStaged = await stageArchive(shell, checked, work)),
        unstage: (steady) => removeStagedFiles(steady, checked),
        async replace(steady, reason) {
          if (!isStaged && volume.kind === 'tar')
            work.warn(`PVC ${claim} has no room for two copies, so its old data is deleted first`);
          await replaceVolumeContents(
            steady,
            { ...checked, isStaged, path: writable(path, reason) },
            work,
          );
        },
      };
    },
  };
}
