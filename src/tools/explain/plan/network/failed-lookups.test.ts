import { expect, test } from 'vitest';
import { CRASHED, podNamed, textAbout } from '../objects.fixture.ts';

const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
const FAILED = 'could not translate host name "db" to address';

const textOf = (spec: object, log: string) =>
  textAbout(podNamed('web', { spec: { volumes, ...spec }, status: CRASHED }), {
    logs: new Map([['shop/web/c', log]]),
  });

test('a failed look-up with hostNetwork leads to dnsPolicy, and not to damaged files', () => {
  const text = textOf({ hostNetwork: true }, FAILED);
  expect(/→.*/.exec(text)?.[0]).toContain('dnsPolicy: ClusterFirstWithHostNet');
  expect(text).not.toContain('damaged');
});

test.for<[object, string]>([
  [{}, FAILED],
  [{ hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' }, FAILED],
  [{ hostNetwork: true }, 'bad checksum'],
])('dnsPolicy is not named for %j and the log %s', ([spec, log]) => {
  expect(textOf(spec, log)).not.toContain('dnsPolicy');
});
