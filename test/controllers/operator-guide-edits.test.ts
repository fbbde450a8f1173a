// `lint` reports an error for an edit in the operators' guides exactly if the operator refuses it.
// Each edit quotes its guide, and begins with the guide's first manifest.
import { readFileSync } from 'node:fs';
import { admit } from 'ordinalset/testing';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { cassandras } from '../../operators/cassandra/cassandra-kind.ts';
import { forecastObjects as foreseeCassandra } from '../../operators/cassandra/foresee.ts';
import { forecastObjects as foreseeMongoDB } from '../../operators/mongodb/foresee.ts';
import { mongodbs } from '../../operators/mongodb/mongodb-kind.ts';
import type { KubernetesObject } from '../../src/core/api/meta/object.ts';
import { lintObjects } from '../../src/tools/lint/lint-objects.ts';

type Manifest = KubernetesObject & { readonly spec: Record<string, unknown> };
type Fields = Record<string, unknown>;
type Edit = [quote: string, before: Fields, after: Fields, outcome?: 'refused'];

const fcv = (version: string, featureCompatibilityVersion?: string) => ({
  version,
  featureCompatibilityVersion,
});
const OPTIONAL_TLS = { tls: {}, clientTLS: 'Optional' };

const MONGODB: readonly Edit[] = [
  [
    'add hidden members, delayed members and an arbiter',
    {},
    { hidden: 1, delayed: 1, arbiters: 1 },
  ],
  ['A user that you remove from the list', {}, { users: [{ name: 'admin', roles: ['root'] }] }],
  ['Set `tls: {}` and `clientTLS: Optional`', { tls: undefined }, OPTIONAL_TLS],
  ['Set `clientTLS: Required`', OPTIONAL_TLS, { clientTLS: 'Required' }],
  ['and then remove `tls`', OPTIONAL_TLS, { tls: undefined }],
  ['Change `members`', {}, { members: 5 }],
  ['Change `members`', { members: 5 }, { members: 3 }],
  ['Change `members`', {}, { members: 1 }],
  ['`--oplogSize` in `args`', {}, { args: ['--oplogSize=2048'] }],
  ['set `stopped: true`', {}, { stopped: true }],
  ['until you start it again', { stopped: true }, { stopped: false }],
  ["Set `version: '8.0'`", fcv('7.0'), fcv('8.0')],
  ["Set `version: '8.0'`", fcv('7.0', '7.0'), fcv('8.0', '7.0')],
  ["Set `version: '8.0'`", fcv('7.0', '6.0'), fcv('8.0', '7.0')],
  ["Set `version: '8.0'`", fcv('7.0', '6.0'), fcv('8.0', '6.0'), 'refused'],
  ["Set `version: '8.0'`", fcv('7.0', '6.0'), fcv('8.0', '8.0'), 'refused'],
  ["Set `version: '8.0'`", fcv('6.0'), fcv('8.0'), 'refused'],
  ["set `featureCompatibilityVersion: '8.0'`", fcv('8.0'), fcv('8.0', '8.0')],
  ['applies it when all members run the new version', fcv('7.0'), fcv('8.0', '8.0')],
  ['downgrades between patch releases', fcv('8.0.5', '8.0'), fcv('8.0.4', '8.0')],
  // The operator accepts this once the backup is restored.
  ['set the old `version`, remove `feature', fcv('8.0', '8.0'), fcv('7.0'), 'refused'],
  ['a downgrade to a version that can open the FCV', fcv('8.0', '7.0'), fcv('7.0', '7.0')],
  ['If you lower both fields', fcv('8.0', '8.0'), fcv('7.0', '7.0')],
  ['8.3 with the FCV 7.0', fcv('7.0'), fcv('8.3'), 'refused'],
  ['8.3 with the FCV 7.0', fcv('8.0', '7.0'), fcv('8.3', '7.0'), 'refused'],
  ['8.3 with the FCV 7.0', fcv('8.0', '8.0'), fcv('8.3', '8.0')],
  [
    '`my-mongodb:8.0.4`',
    { ...fcv('7.0'), image: 'my-mongodb:7.0.9' },
    { image: 'my-mongodb:8.0.4' },
  ],
  ['`restoreFrom` has no effect on a running', {}, { restoreFrom: 'shop-before-upgrade' }],
];

const CASSANDRA: readonly Edit[] = [
  ['When you raise `nodes`', {}, { nodes: 6 }],
  ['When you lower it', { nodes: 6 }, { nodes: 3 }],
  ['A change of the version', { version: '5.0.8' }, { version: '5.0.9' }],
  ['put your settings in `config`', {}, { config: { concurrent_writes: 64 } }],
  ['set `stopped: true`', {}, { stopped: true }],
  ['add it to `spec.replace`', {}, { replace: ['0'.repeat(36)] }],
  ['`whenDeleted: Delete`', {}, { whenDeleted: 'Delete' }],
  ['`racks` and `datacenter` cannot be changed', {}, { racks: ['a', 'b', 'd'] }, 'refused'],
  ['`racks` and `datacenter` cannot be changed', {}, { racks: ['a', 'b', 'c', 'd'] }, 'refused'],
  ['`racks` and `datacenter` cannot be changed', {}, { racks: ['a', 'b'] }, 'refused'],
  ['`datacenter` cannot be changed', { datacenter: 'dc1' }, { datacenter: 'dc2' }, 'refused'],
];

/** The API server applies the operator's schema, and the operator then looks at the data. */
async function mongodbRefusal(previous: Manifest, current: Manifest) {
  const live = await admit(mongodbs, previous);
  const { version, featureCompatibilityVersion = version } = live.spec;
  const status = { ...live.status!, wasInitiated: true, featureCompatibilityVersion };
  const wanted = await admit(mongodbs, current, previous);
  return foreseeMongoDB(wanted, { ...live, status }).refusal;
}

async function cassandraRefusal(previous: Manifest, current: Manifest) {
  const live = await admit(cassandras, previous);
  return admit(cassandras, current, previous).then(
    (wanted) => foreseeCassandra(wanted, live).refusal,
    String,
  );
}

const GUIDES = [
  { name: 'mongodb', edits: MONGODB, refusalOf: mongodbRefusal },
  { name: 'cassandra', edits: CASSANDRA, refusalOf: cassandraRefusal },
];

for (const { name, edits, refusalOf } of GUIDES) {
  const guide = readFileSync(new URL(`../../docs/guides/${name}.md`, import.meta.url), 'utf8');
  const blocks = Array.from(guide.matchAll(/```yaml\n([^`]+)/g), ([, text = '']) => text);
  const [first, ...fragments] = blocks.map((text) => parse(text) as Manifest);
  const ofFragments = fragments.map(({ spec }): Edit => [`${Object.keys(spec)[0]}:`, {}, spec]);
  const manifestWith = (fields: Fields) =>
    JSON.parse(JSON.stringify({ ...first, spec: { ...first?.spec, ...fields } })) as Manifest;

  for (const [quote, before, after, outcome] of [...edits, ...ofFragments]) {
    const edit = JSON.stringify([before, after]).slice(0, 140);
    test(`lint and the ${name} operator agree on "${quote}": ${edit}`, async () => {
      expect(guide.replaceAll(/\s+/g, ' ')).toContain(quote);
      const [previous, current] = [manifestWith(before), manifestWith({ ...before, ...after })];
      const refusal = await refusalOf(previous, current);
      expect(refusal !== undefined, refusal).toBe(outcome === 'refused');
      const { findings } = lintObjects({
        release: 'shop',
        previous: [previous],
        current: [current],
      });
      const errors = findings.filter(({ severity }) => severity === 'error');
      expect(errors.length > 0, errors[0]?.message).toBe(refusal !== undefined);
    });
  }
}
