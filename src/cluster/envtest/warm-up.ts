// Runs most of the startup code of `kube-apiserver`, so that V8's code cache is filled in advance.
// Otherwise all test packages on a new CI machine would compile that code at the same time. No port
// is opened.
import { DEFAULT_VERSION } from '../../core/api/emulated-version.ts';
import { namespaces } from '../../core/api/resources.ts';
import { systemClock } from '../../core/base/clock.ts';
import { silentLogger } from '../../core/base/logger.ts';
import { systemRandom } from '../../core/base/random.ts';
import { startEmbedded } from '../embedded/embedded.ts';
import { nodelessOptions } from '../embedded/without-nodes.ts';
import { createMemoryStore } from '../storage/memory-store.ts';

export async function warmUp(): Promise<void> {
  await Promise.all([import('./server-flags.ts'), import('./start-in-process.ts')]);
  const embedded = await startEmbedded({
    ...nodelessOptions(),
    clock: systemClock,
    random: systemRandom,
    logger: silentLogger,
    store: createMemoryStore(),
    listen: { external: { address: '127.0.0.1', family: 'IPv4', port: 0 } },
    controllers: new Set(),
    featureGates: new Map(),
    emulatedVersion: DEFAULT_VERSION,
  });
  await embedded.prepare();
  await embedded.client.resource(namespaces).get({ name: 'default' });
  await embedded.stop();
}
