// Finds out who a member ran as from the owners of its files, for a restore that may not use root.
import { TarReader } from '../../../core/archive/tar-reader.ts';
import { decompress } from '../../../core/volume-copy/decompress.ts';
import type { UserIds } from '../../../core/volume-copy/plan/member.ts';
import type { StoredVolumeFiles } from '../format/backup-format.ts';

/** How much of the start of an archive is read to find the owner. */
const BYTES_MAX = 64 * 2 ** 20;

/**
 * Returns the most frequent file owner other than root. A file's group says little about the
 * process that wrote it, because the kubelet sets the group to `fsGroup`.
 */
export async function ownerOfArchive(
  data: AsyncIterable<Buffer>,
  { kind, compression, fsGroup }: StoredVolumeFiles & { readonly fsGroup: number | undefined },
): Promise<UserIds | undefined> {
  if (kind === 'raw') return undefined;
  const owners: { uid: number; gid: number }[] = [];
  const reader = new TarReader({
    entry: ({ attributes: { uid, gid } }) => {
      if (uid !== 0) owners.push({ uid, gid });
    },
    data() {},
    dataEnd() {},
  });
  let bytes = 0;
  for await (const piece of decompress(data, compression)) {
    reader.write(piece);
    bytes += piece.length;
    if (reader.ended || bytes > BYTES_MAX) break;
  }
  const uid = mostFrequent(owners.map((owner) => owner.uid));
  const groups = owners.filter((owner) => owner.uid === uid).map(({ gid }) => gid);
  return { uid, gid: mostFrequent(groups.filter((gid) => gid !== fsGroup)) ?? groups[0] };
}

function mostFrequent(values: readonly number[]): number | undefined {
  const counts = new Map<number, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return [...counts].toSorted(([, one], [, other]) => other - one)[0]?.[0];
}
