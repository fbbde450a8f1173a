// A rehearsal beside a live original, whose worker has the IP address of its
// database. The embedded cluster enforces NetworkPolicies, and the real one does not.
import { expect } from 'vitest';
import { TIMEOUT } from './backups.ts';
import { counted } from './scenario-ledger.ts';
import type { Scenario } from './scenario.ts';
import type { TestNamespace } from './test-namespace.ts';
import { manifestOf, TestSet } from './test-set.ts';

/** Notes who writes. A writer from another namespace also deletes a row that no backup has. */
const server = (original: string) => `mkdir -p /data/www/cgi-bin && cd /data/www
printf '%s\\n' '#!/bin/sh' 'touch /data/from-$QUERY_STRING; echo' \\
  '[ $QUERY_STRING = ${original} ] || rm -f /data/today' >cgi-bin/write; chmod +x cgi-bin/write
trap exit TERM; httpd -f -p 8080 & wait`;
const WORKER = `trap exit TERM
while :; do timeout 2 wget -qO- "http://$DB:8080/cgi-bin/write?$OWN" || echo failed; sleep 1; done`;

/** A Service, an Ingress, and a CronJob with these arguments. */
export function surroundings(namespace: TestNamespace, ...args: string[]) {
  const job = manifestOf(namespace, 'report', { claims: {}, container: { args } }).spec.template;
  const template = { spec: { ...job.spec, restartPolicy: 'Never' } };
  const defaultBackend = { service: { name: 'front', port: { number: 8080 } } };
  const { selector } = manifestOf(namespace, 'db', {}).spec;
  return [
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'front' },
      spec: { selector: selector.matchLabels, ports: [{ port: 8080 }] },
    },
    {
      apiVersion: 'batch/v1',
      kind: 'CronJob',
      metadata: { name: 'report' },
      spec: { schedule: '0 0 29 2 *', jobTemplate: { spec: { template } } },
    },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name: 'front' },
      spec: { defaultBackend, rules: [{ host: `${namespace.name}.example` }] },
    },
  ];
}

export const rehearsalScenario: Scenario = {
  name: 'rehearsal',
  withoutController: true,
  alsoWithRestic: true,
  needsImages: true,
  images: ['node'],
  profiles: ['hardened'],
  async run({ cluster, db, namespace, location, otherNamespace }) {
    await namespace.apply(surroundings(namespace));
    // A DNS name would become the copy's, and so would not try the isolation.
    const address = await namespace.kubectl('get', 'service/front', '-o=jsonpath={..clusterIP}');
    await db.start(1, { container: { command: ['sh', '-c', server(namespace.name)] } });
    const env = [
      { name: 'DB', value: address },
      { name: 'OWN', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } },
    ];
    const container = { command: ['sh', '-c', WORKER], env };
    await new TestSet(namespace, 'worker').apply({ claims: {}, container, spec: { replicas: 1 } });
    const hasWritten = async ({ name }: TestNamespace) =>
      (await db.shell(0, 'ls /data')).split('\n').includes(`from-${name}`);
    await namespace.until('the worker writes', () => hasWritten(namespace));
    const subject = `namespace/${namespace.name}`;
    await namespace.ordinal('backup', location, subject, ...TIMEOUT);
    await db.shell(0, 'echo only here >/data/today; sync /data/today');

    const copy = await otherNamespace();
    const before = db.identities([0]);
    const restore = ['restore', location, subject, `--new-namespace=${copy.name}`, ...TIMEOUT];
    const plain = await cluster.api.tryOrdinal([...restore, '--dry-run']);
    expect(`${plain.code} ${plain.stderr}`).toMatch(/^1 .*the cluster IP of Service \S+\/front/s);
    const forced = await cluster.api.tryOrdinal([...restore, '--dry-run', '--may-reach-original']);
    expect(forced.stderr).toContain(`${namespace.name}.example`);
    const { code, stdout, stderr } = await counted('the rehearsal', async () => {
      const result = await cluster.api.tryOrdinal([...restore, '--isolated']);
      const failures = async () =>
        (await copy.kubectl('logs', 'worker-0').catch(() => '')).match(/^failed$/gm) ?? [];
      if (result.code === 0)
        await copy.until('its worker has tried', async () => (await failures()).length >= 3);
      return result;
    });
    expect([await hasWritten(copy), db.identities([0])]).toEqual([false, before]);
    if (cluster.kind === 'real') {
      expect(`${code} ${stderr}`).toMatch(/^1 .*this cluster does not enforce NetworkPolicies/s);
      expect(await copy.kubectl('get', 'sts,pvc,cronjob,ingress,netpol', '-o=name')).toBe('');
      return;
    }
    expect(`${code} ${stderr}`).toMatch(/^0 .*Ingress \S+ is not created/s);
    await db.copyIn(copy).running([0]);
    await db.copyIn(copy).expectData([0]);
    const states = await copy.kubectl('get', 'cronjob,ingress', '-o=jsonpath={..suspend}{..host}');
    expect(states).toBe('true');

    const [lift = '', ...cleanUp] = stdout.match(/(?<=^ {2}kubectl ).*/gm) ?? [];
    await cluster.api.kubectl(lift.split(' '));
    await copy.until('the worker of the copy reaches the original', () => hasWritten(copy));
    // The last command deletes the namespace, which the suite does itself.
    for (const command of cleanUp.slice(0, -1)) await cluster.api.kubectl(command.split(' '));
    expect(await copy.kubectl('get', 'sts,cronjob,pods', '-o=name')).toBe('');
  },
};
