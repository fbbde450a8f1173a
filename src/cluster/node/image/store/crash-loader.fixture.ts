// For crash.test.ts: the program that is killed while it fetches images. Arguments: the options of
// a store; names of images, or files of them. Prints a line when it begins, and one for each image
// that is there.
import { systemClock } from '../../../../core/base/clock.ts';
import { pullImage } from '../pull-image.ts';
import { createRegistryClient } from '../registry/client.ts';
import { joinKeyrings } from '../registry/credentials.ts';
import { openImageStore, type ImageStoreOptions } from './image-store.ts';
import { loadArchive } from './load.ts';

const [options = '', ...sources] = process.argv.slice(2);
process.stdout.write('ready\n');
const store = await openImageStore(JSON.parse(options) as ImageStoreOptions);
const platform = { os: 'linux', architecture: 'amd64' };
const keyring = joinKeyrings([]);
const client = createRegistryClient({ clock: systemClock, env: {}, userAgent: 'test/1', keyring });
const { signal } = new AbortController();
const pulling = { store, client, keyring, platform, signal, onProgress() {}, onWarning() {} };
for (const source of sources) {
  if (!source.startsWith('/')) await pullImage({ image: source, ...pulling });
  else await loadArchive(store, { source, platform, canonicalName: (name) => name });
  process.stdout.write(`${source}\n`);
}
await client.close();
