// A restore in place of an application that has a PVC whose data is not in the backup.
import { expect, test } from 'vitest';
import { addressOf, CLAIM_SPEC, containersOf, hasGnuTar, play } from './small-application.ts';

const NAMESPACE = { set: 'namespace/default' };

test.skipIf(!hasGnuTar)('it does not wait for a Deployment whose only PVC is excluded', () =>
  play(async (app) => {
    const claim = addressOf('PersistentVolumeClaim', 'thumbnails');
    const annotations = { 'ordinal.dev/exclude-from-backup': 'true' };
    const metadata = { ...claim.metadata, annotations };
    await app.site.create({ ...claim, metadata, spec: CLAIM_SPEC });
    const labels = { app: 'web' };
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'thumbnails' } }];
    const template = { metadata: { labels }, spec: { containers: containersOf('web:1'), volumes } };
    await app.site.create({
      ...addressOf('Deployment', 'web', 'apps/v1'),
      spec: { selector: { matchLabels: labels }, template },
    });
    await app.start();
    await app.backUp(NAMESPACE);
    expect(await app.restore({ ...NAMESPACE, inPlace: true, timeoutMs: 60_000 })).toMatch(/^ok/);
    expect(await app.read()).toBe('old');
  }),
);
