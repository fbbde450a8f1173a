// In a browser, a user backs up PostgreSQL to MinIO, gets a deleted row back, and cancels a backup
// that hangs. The same works with restic.
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import type { Browser } from 'playwright-core';
import { expect } from 'vitest';
import { startBrowser, startPage } from '../../bench/support/open-page.mjs';
import { TestPage } from '../e2e/support/browser.ts';
import { MEMBER, ROWS, STOCK_DATABASES } from '../rows/stock-databases.ts';
import { StockSet } from '../rows/stock-set.ts';
import { startMinio } from '../third-party/minio/minio-server.ts';
import { resticStorage, resticVariables } from './restic-storage.ts';
import type { Scenario, Stage } from './scenario.ts';

const LOCATION = 's3://bucket/db';
const DELETION = 'psql -h 127.0.0.1 -U postgres -c "delete from ledger where id = 7"';

/** A way to the bucket. Once it is `silent`, it swallows everything from the first upload on. */
async function startRelay(to: string) {
  const relay = { url: '', isSilent: false, hangs: false, stop: () => void server.close() };
  const server = createServer((near) => {
    const far = connect(Number(new URL(to).port), '127.0.0.1');
    for (const socket of [near, far])
      socket.on('error', () => {}).on('close', () => (near.destroy(), far.destroy()));
    far.pipe(near);
    near.on('data', (bytes: Buffer) => {
      relay.hangs ||= relay.isSilent && /^(PUT|POST) /.test(bytes.toString('latin1', 0, 5));
      if (!relay.hangs) far.write(bytes);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  relay.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return relay;
}

/** The dashboard takes the credentials of a location from its environment. */
async function pageWithRestic({ cluster, namespace, directory }: Stage, browser: Browser) {
  const location = (await resticStorage(cluster)).locationOf(namespace.name);
  const { kubeconfig } = cluster.api;
  const env = { ...process.env, ...resticVariables([location]), KUBECONFIG: kubeconfig };
  const ui = await startPage(['ui', '-n', namespace.name], { env, cwd: directory });
  browser.once('disconnected', () => void ui.stop());
  return { again: await TestPage.open(browser, ui.link), location };
}

export const dashboardBackupsScenario: Scenario = {
  name: 'dashboard-backups',
  profiles: ['hardened'],
  needsRealCluster: true,
  runsAlone: true,
  withoutController: true,
  images: ['postgres', 'node'],
  changing: /^(?!.*PG_VERSION$)/,
  async run(stage) {
    const { cluster, namespace, directory, afterwards } = stage;
    const database = STOCK_DATABASES.postgres;
    const layout = { layout: 'sound', mountPath: database.directory };
    const db = new StockSet(
      { ...layout, database, kind: 'StatefulSet', profile: namespace.profile },
      stage,
    );
    await db.create();
    const mark = await db.write();
    const deleteRow = async () => {
      await namespace.shell(MEMBER, DELETION);
      expect(await db.count(mark)).toBe(ROWS - 1);
    };

    const minio = await startMinio();
    const relay = await startRelay(minio.environment['AWS_ENDPOINT_URL'] ?? '');
    afterwards(() => {
      relay.stop();
      return minio.stop();
    });
    await minio.put('bucket');
    const env = {
      ...process.env,
      ...minio.environment,
      AWS_ENDPOINT_URL: relay.url,
      KUBECONFIG: cluster.api.kubeconfig,
    };
    const ui = await startPage(['ui', '-n', namespace.name], { env, cwd: directory });
    const browser = await startBrowser();
    try {
      const at = await TestPage.open(browser, ui.link);
      await at.go(`StatefulSet/${namespace.name}/db/backups`);
      await at.act(at.button('Back up'), / backup s3:/, { Destination: LOCATION });
      await at.endsJob(/has succeeded/);

      await deleteRow();
      await at.act(at.button('Restore in place'), / restore s3:.*--in-place/, { confirm: 'db' });
      await at.endsJob(/has succeeded .*Undo the restore/);
      expect(await db.count(mark)).toBe(ROWS);

      relay.isSilent = true;
      await at.act(at.button('Back up'), / backup s3:/);
      await namespace.until('the upload hangs', () => relay.hangs);
      await at.page.reload();
      await at.sees('is running', at.job);
      await at.button('Cancel', at.job).click();
      await at.endsJob(/was cancelled/);
      await namespace.until(
        'only the member is left',
        () => namespace.podNames().join() === MEMBER,
      );
      expect(await db.count(mark)).toBe(ROWS);
      expect(at.faults).toEqual([]);

      const { again, location } = await pageWithRestic(stage, browser);
      await again.go(`StatefulSet/${namespace.name}/db/backups`);
      await again.act(again.button('Back up'), / backup restic:/, { Destination: location });
      await again.endsJob(/has succeeded/);
      await deleteRow();
      await again.act(again.button('Restore in place'), / restore restic:/, { confirm: 'db' });
      await again.endsJob(/has succeeded/);
      expect(await db.count(mark)).toBe(ROWS);
      expect(again.faults).toEqual([]);
    } finally {
      await browser.close();
      await ui.stop();
    }
  },
};
