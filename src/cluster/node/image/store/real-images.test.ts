// For images that umoci builds from host files, our overlay must match what umoci unpacks.
import { createHash, type Hash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { TarEntry } from '../../../../core/archive/tar-entry.ts';
import { TarReader } from '../../../../core/archive/tar-reader.ts';
import { commandRunner, missingTools, runOrThrow } from '../../runtime/command-runner.ts';
import { notInstalled, skipFor } from '../../runtime/skip-reasons.fixture.ts';
import { loadArchive } from './load.ts';
import {
  createTestImageStore,
  OWN_NAMESPACE,
  overlayUnavailableReason,
  runInImage,
} from './testing/overlay-test-kit.ts';

const bench = await createTestImageStore(OWN_NAMESPACE);
const refusal =
  notInstalled(missingTools(['umoci', 'skopeo', 'setcap'])) ??
  (await overlayUnavailableReason(bench)) ??
  (process.getuid?.() === 0 ? undefined : 'only root can build real images');

/** $1 is a directory. Each repack makes a layer of what was changed since the last. */
const BUILD = `set -e
cd "$1"
umoci init --layout image
umoci new --image image:v1
umoci insert --image image:v1 /etc /etc
umoci insert --image image:v1 /usr/share/perl5 /usr/lib/perl
layer() { umoci unpack --image image:v1 bundle; cd bundle/rootfs; }
done_() { cd "$1"; umoci repack --refresh-bundle --image image:v1 bundle; rm -rf bundle; }
layer
mkdir -p srv/data/deep opt/old/sub
ln -s usr/lib lib
ln -s /srv/data opt/link
echo one >srv/data/file
ln srv/data/file srv/data/deep/hard
mkfifo srv/pipe
touch -d 2001-02-03 usr usr/lib
cp /bin/true srv/able
setcap cap_net_raw+ep srv/able
chown -R 70:71 srv/data
chmod 2750 srv/data/deep
touch -d 2001-02-03T04:05:06.789 srv/data/file opt/old opt/old/a opt/old/sub/b
done_ "$1"
layer
rm -rf etc/default etc/passwd opt/old
mkdir -p opt/old/sub
echo new >opt/old/sub/c
echo changed >>etc/hostname
rm opt/link
mkdir opt/link
echo x >opt/link/x
ln srv/data/file srv/data/again
chown 0:70 srv/data
done_ "$1"
umoci insert --opaque --image image:v1 /etc/apt /usr/lib/perl
umoci unpack --image image:v1 bundle
skopeo copy -q oci:image:v1 docker-archive:docker.tar:docker.io/library/real:v1
`;

describe('real images', skipFor(refusal), () => {
  test('unpack to the same files, owners, modes, times, links and attributes as with umoci', async () => {
    const { directory, store } = bench;
    const runner = commandRunner();
    const failure = { code: 'ORD_IMAGE_BUILD', what: 'no image' } as const;
    await runOrThrow(runner, ['sh', '-c', BUILD, 'build', directory], failure);
    const platform = { os: 'linux', architecture: 'amd64' };
    const options = { platform, canonicalName: (name: string) => name, repository: 'real' };
    const [image] = await loadArchive(store, { ...options, source: join(directory, 'image') });
    const [again] = await loadArchive(store, { ...options, source: join(directory, 'docker.tar') });
    expect(again?.id).toBe(image?.id);
    const pack = (name: string) => {
      const form = ['--format=pax', '--numeric-owner', '--sort=name', '--xattrs'];
      const all = ['--xattrs-include=*', '--pax-option=delete=atime,delete=ctime'];
      return ['tar', '-cf', join(directory, name), ...form, ...all, '.'];
    };
    await runInImage(bench, image ?? { lowerDirectories: [] }, pack('ours.tar'));
    const rootfs = join(directory, 'bundle/rootfs');
    await runOrThrow(commandRunner(['env', '-C', rootfs]), pack('theirs.tar'), failure);
    const [ours, theirs] = await Promise.all(
      ['ours.tar', 'theirs.tar'].map((name) => contentsOf(join(directory, name))),
    );
    expect(theirs?.size).toBeGreaterThan(500);
    expect(ours).toEqual(theirs);
  });
});

/** The entries of an archive, with digests of their contents. */
async function contentsOf(archive: string): Promise<Map<string, unknown>> {
  const found = new Map<string, unknown>();
  let hash: Hash;
  let entry: TarEntry;
  const reader = new TarReader({
    entry(next) {
      entry = next;
      hash = createHash('sha256');
      found.set(entry.name, entry);
    },
    data: (chunk) => void hash.update(chunk),
    dataEnd: () => void found.set(entry.name, { ...entry, content: hash.digest('hex') }),
  });
  for await (const chunk of createReadStream(archive)) reader.write(chunk as Buffer);
  reader.end();
  // The root's attributes are those of the container's own directory.
  found.delete('./');
  return found;
}
