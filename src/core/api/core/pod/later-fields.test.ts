import { expect, test } from 'vitest';
import type { EmulatedVersion } from '../../emulated-version.ts';
import type { Pod } from '../../generated/types.ts';
import { create, ruleContext } from '../../kind-rules.fixture.ts';
import { decodeObject } from '../../meta/decode.ts';
import type { JsonObject } from '../../meta/object.ts';
import { typesAt } from '../../meta/type-model.ts';
import { templateSchema } from '../../ordinal/template-schema.ts';

const podWith = (container: JsonObject, volume: JsonObject, more: JsonObject = {}) => ({
  spec: {
    serviceAccountName: 'default',
    containers: [{ name: 'c', image: 'app:1', ...container }],
    volumes: [{ name: 'v', ...volume }],
    ...more,
  },
});
const made = (emulatedVersion: EmulatedVersion, body: JsonObject) =>
  create<Pod>('pods', body, { ...ruleContext(), emulatedVersion });

const SCRATCH = { emptyDir: {} };
const token = (user: number) => ({
  projected: { sources: [{ serviceAccountToken: { path: 't', user } }] },
});

test.for([
  ['defaultUser', podWith({}, { secret: { secretName: 's', defaultUser: 0 } })],
  ['user', podWith({}, { configMap: { name: 'c', items: [{ key: 'k', path: 'k', user: 7 }] } })],
  ['user', podWith({}, token(7))],
  ['mode', podWith({}, { emptyDir: { mode: 0o1777 } })],
  ['mode', podWith({ livenessProbe: { grpc: { port: 1, mode: 'TLS' } } }, SCRATCH)],
  ['protocol', podWith({ startupProbe: { httpGet: { port: 1, protocol: 'HTTP2' } } }, SCRATCH)],
] as [string, JsonObject][])(
  'the field %s is unknown in 1.36, dropped in 1.37 and kept in 1.38',
  ([field, body]) => {
    const { problems } = decodeObject(body, { type: 'Pod', model: typesAt('1.36') });
    expect(problems).toEqual([expect.stringContaining(`.${field}"`)]);
    expect(JSON.stringify(made('1.37', body).object.spec)).not.toContain(`"${field}":`);
    expect(made('1.38', body)).toMatchObject({ errors: [], object: body });
  },
);

test.for([
  ['defaultUser', podWith({}, { projected: { defaultUser: -1 } })],
  ['serviceAccountToken.user', podWith({}, token(-1))],
  ['emptyDir.mode', podWith({}, { emptyDir: { mode: 0o2000 } })],
  ['grpc.mode', podWith({ livenessProbe: { grpc: { port: 1, mode: 'tls' } } }, SCRATCH)],
  [
    'httpGet.protocol',
    podWith(
      { startupProbe: { httpGet: { port: 1, protocol: 'HTTP2', scheme: 'HTTPS' } } },
      SCRATCH,
    ),
  ],
  [
    'httpGet.host',
    podWith({ startupProbe: { httpGet: { port: 1, protocol: 'HTTP2', host: 'h' } } }, SCRATCH),
  ],
] as [string, JsonObject][])('1.38 rejects an invalid %s', ([field, body]) => {
  expect(made('1.38', body).errors).toEqual([expect.stringContaining(`${field}: `)]);
});

test('the alpha fields of 1.38 are in the schema of an OrdinalSet, and pods drop them', () => {
  const body = podWith({ hostCgroupNamespace: true }, SCRATCH, { podNetwork: 'Isolated' });
  expect(JSON.stringify(made('1.38', body).object)).not.toMatch(/podNetwork|hostCgroupNamespace/);
  expect(JSON.stringify(templateSchema('PodSpec'))).toMatch(/hostCgroupNamespace.*podNetwork/);
});
