import { rmSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { makeFolderIn } from '../../support/run-folder/folder-in.ts';
import { pod, shell } from '../support/manifests.ts';
import { describeUnless, noPods, TestServer } from '../support/server.ts';

describeUnless(noPods, 'images in a folder that is closed to others, outside of any home', () => {
  test('do not prevent a pod with `image: host` from starting, and are hidden from that pod', async () => {
    const closed = makeFolderIn('/var/tmp');
    const server = new TestServer();
    server.serverPrefix = ['env', `XDG_DATA_HOME=${closed}`];
    onTestFinished(async () => {
      await server.dispose();
      rmSync(closed, { recursive: true });
    });
    await server.start();
    const look = shell(`ls -A ${closed}/ordinal.images 2>/dev/null; echo ran`);
    await server.apply(pod('look', look, { restartPolicy: 'Never' }));
    await server.untilField('pod/look', '{.status.phase}', { is: 'Succeeded' });
    expect(await server.kubectl('logs', 'look')).toBe('ran\n');
  });
});
