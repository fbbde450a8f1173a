// Which CAs the clients of a Cassandra get.
import { configMaps, systemClock, type Pod } from 'ordinalset';
import { startControlPlane } from 'ordinalset/testing';
import { expect, onTestFinished, test } from 'vitest';
import { cassandras } from '../../operators/cassandra/cassandra-kind.ts';
import { syncCertificates } from '../../operators/cassandra/certificates.ts';
import type { CassandraContext } from '../../operators/cassandra/observe.ts';
import { secretsOf, userCertificate } from './certificates.ts';

test("the user's CA stays published until no Cassandra node serves the user's certificate", async () => {
  const plane = await startControlPlane({ nodes: 0 });
  onTestFinished(() => plane.stop());
  const { client } = plane;
  const namespace = 'default';
  const mine = userCertificate(['shop']);
  await secretsOf(client, namespace).create('mine', mine);
  const published = async (tls: object, volume: string) => {
    const spec = { version: '5.0.9', storage: '1Gi', tls };
    const cassandra = cassandras.object({ namespace, name: 'shop' }, spec);
    const pod = { metadata: {}, spec: { volumes: [{ name: volume }] } } as Pod;
    const context = { client, clock: systemClock, cassandra } as CassandraContext;
    await syncCertificates(context, new Map([['a-0', pod]]));
    return (await client.resource(configMaps).get({ namespace, name: 'shop-ca' })).data?.['ca.crt'];
  };
  expect(await published({ secretName: 'mine' }, 'client-tls')).toContain(mine['ca.crt']);
  expect(await published({}, 'client-tls')).toContain(mine['ca.crt']);
  expect(await published({}, 'tls')).not.toContain(mine['ca.crt']);
});
