// What a backup or a restore does by default about a full target, `-n`, keys, addresses and tokens.
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { describe, expect, test } from 'vitest';
import type { Service } from '../../../src/core/api/generated/types.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import { verifyBackup } from '../../../src/tools/backup/verify/verify.ts';
import {
  addressOf,
  CLAIM,
  forbid,
  hasGnuTar,
  play,
  refusalWith,
  type Faults,
  type SmallApplication,
} from './small-application.ts';

const NAMESPACE = { set: 'namespace/default' };

const serviceOf = (name: string, spec: object = {}) => ({
  ...addressOf('Service', name),
  spec: { ports: [{ port: 53 }], ...spec },
});
const specOf = async ({ site }: SmallApplication, name: string, namespace = 'default') =>
  ((await site.get({ ...serviceOf(name), metadata: { namespace, name } })) as Service).spec!;

describe.skipIf(!hasGnuTar)('by default', () => {
  test('a target that the data of a volume fills is named, and ends the backup', () =>
    play(async (app) => {
      await app.start();
      await app.write('rows');
      const outcome = await app.run(({ cluster, work }) => {
        const full = () => Promise.reject(Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' }));
        const exec: typeof cluster.exec = (call) => (call.onStdout ? full() : cluster.exec!(call));
        return backup({ ...cluster, exec }, { to: app.location, ...NAMESPACE, ...work });
      });
      expect(outcome).toMatch(refusalWith('backups is full'));
    }));

  test('a typed -n without a subject reaches no other namespace', () =>
    play(async (app) => {
      await app.start();
      await app.backUp();
      const typed = (typedNamespace: string) => ({ set: undefined, typedNamespace });
      expect(await app.restore(typed('shop'))).toMatch(refusalWith('is of namespace default'));
      await app.remove(app.set, CLAIM);
      expect(await app.restore(typed('default'))).toMatch(/^ok/);
      await app.backUp({ set: undefined });
      const ofCluster = refusalWith('the whole cluster.*namespace/default.*--all-namespaces');
      expect(await app.restore(typed('default'))).toMatch(ofCluster);
      const verifying = app.run(({ cluster, work }) =>
        verifyBackup(cluster, { from: app.location, ...typed('default'), ...work }),
      );
      expect(await verifying).toMatch(ofCluster);
      await app.remove(app.set, CLAIM);
      expect(await app.restore({ ...typed('default'), allNamespaces: true })).toMatch(/^ok/);
    }));

  test.for(['backups', 'db.tar'])('replaced data stays out of an encrypted %s', (name) =>
    play(async (app) => {
      const to = join(app.stage.directory, name);
      const identity = await generateIdentity();
      await app.start();
      let clear = '';
      await app.write('old');
      await app.run(async ({ cluster, work }) => {
        clear = (await backup(cluster, { to, set: 'sts/db', ...work })).name;
      });
      await app.backUp({ to, keep: 2, recipients: [await identityToRecipient(identity)] });
      const restore = { from: join(to, clear), inPlace: true };
      const pod = await app.site.get(addressOf('Pod', 'db-0'));
      expect(await app.restore(restore)).toMatch(refusalWith('clear text.*--previous-to'));
      expect(await app.site.get(addressOf('Pod', 'db-0'))).toEqual(pod);
      const previousTo = join(app.stage.directory, 'other');
      expect(await app.restore({ ...restore, previousTo })).toMatch(/^ok/);
      expect(await app.read()).toBe('old');
    }),
  );

  test('a Service gets back the addresses that its manifest has set, unless they are taken', () =>
    play(async (app) => {
      const balancer = { type: 'LoadBalancer', externalTrafficPolicy: 'Local' };
      const fixed = { clusterIP: '10.96.0.53', healthCheckNodePort: 30_053 };
      const services = [serviceOf('a'), serviceOf('dns', { ...balancer, ...fixed })];
      for (const service of services) await app.site.create(service);
      await app.backUp(NAMESPACE);
      expect(await app.restore({ ...NAMESPACE, newNamespace: 'copy' })).not.toMatch(/has a new/);
      expect((await specOf(app, 'dns', 'copy')).clusterIP).not.toBe(fixed.clusterIP);
      await app.remove(...services);
      const created: string[] = [];
      const admit: Faults['admit'] = ({ method, path, body }) => {
        if (method === 'POST' && path.endsWith('/services'))
          created.push((body as Service).metadata.name!);
      };
      expect(await app.restore(NAMESPACE, { admit })).not.toMatch(/has a new/);
      expect([await specOf(app, 'dns'), created]).toMatchObject([fixed, ['dns', 'a']]);
      await app.remove(...services);
      await app.site.create(serviceOf('other', { ...balancer, ...fixed }));
      const outcome = await app.restore(NAMESPACE);
      expect(outcome).toMatch(/^ok.*dns has a new cluster IP/s);
      expect(outcome).toMatch(/dns has a new health check node port/);
      expect(outcome).not.toMatch(/default\/a has/);
    }));

  test('a token is not restored while its ServiceAccount is known to be missing', () =>
    play(async (app) => {
      const account = addressOf('ServiceAccount', 'ci');
      const token = addressOf('Secret', 'token');
      const annotations = { 'kubernetes.io/service-account.name': 'ci' };
      await app.site.create(account);
      const type = 'kubernetes.io/service-account-token';
      await app.site.create({ ...token, metadata: { ...token.metadata, annotations }, type });
      await app.backUp(NAMESPACE);
      await app.remove(token, account);
      const restore = { set: 'secret/token' };
      expect(await app.restore(restore)).toMatch(refusalWith('default/ci.*serviceaccount/ci'));
      expect(await app.restore(restore, forbid(/^GET \S+serviceaccounts\/ci/))).toMatch(/^ok/);
      if (await app.site.get(token)) await app.remove(token);
      expect(await app.restore({ set: 'serviceaccount/ci' })).toMatch(/^ok/);
      expect(await app.restore(restore)).toMatch(/^ok/);
      expect(await app.site.get(token)).toBeDefined();
    }));
});
