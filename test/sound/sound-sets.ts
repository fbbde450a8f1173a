// Sound applications that resemble the accidents which our guards prevent. Each has its data on its
// PVCs or has none, and no member elects a leader with another. The set is always named `db`.
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import type { KubernetesObject } from '../../src/core/api/meta/object.ts';
import type { Application, ColumnName } from './columns.ts';

const FOLDER = join(import.meta.dirname, 'sets');

export const SOUND_SETS = readdirSync(FOLDER).map((file) => basename(file, '.yaml'));

export const manifestsOf = (name: string): KubernetesObject[] =>
  parseAllDocuments(readFileSync(join(FOLDER, `${name}.yaml`), 'utf8')).map((document) =>
    document.toJS(),
  );

/** A refusal or a warning that a sound set gets all the same. */
export interface Expected {
  readonly columns: readonly ColumnName[];
  readonly text: RegExp;
  readonly reason: string;
}

export interface Row extends Omit<Application, 'manifests'> {
  readonly refusals?: readonly Expected[];
  readonly warnings?: readonly Expected[];
}

/** What the other cluster has under the name of the set's first object. */
const differing = (name: string, fields: object) => [{ ...manifestsOf(name)[0]!, ...fields }];

/** What the commands print whatever the set is. */
export const ROUTINE: readonly Expected[] = [
  {
    columns: ['without-snapshots', 'verify', 'in-place', 'new-namespace', 'refresh'],
    text: /^(stopping pod|the backup stopped|the pods are ready|the previous data is|this restore replaces)/,
    reason: 'It reports progress.',
  },
  {
    columns: ['without-snapshots'],
    text: /not from one moment|no leader of .* was recognized/,
    reason: 'Several members are stopped one after another.',
  },
  {
    columns: ['verify'],
    text: /^the isolation is not checked|^the empty namespace .* is left/,
    reason: 'The simulated cluster has no network, and does not delete namespaces.',
  },
  {
    columns: ['in-place', 'new-namespace'],
    text: /^there is no readiness probe/,
    reason: 'A program without a probe cannot show that it reads its data.',
  },
  {
    columns: ['new-name', 'new-namespace', 'refresh'],
    text: /in volumes (are|is) not checked/,
    reason: 'No copy can see the addresses in its data.',
  },
  {
    columns: ['move', 'move-back'],
    text: /^members will not find each other by name/,
    reason: 'The clusters are not linked.',
  },
];

/** The files of a PostgreSQL standby. Its password must reach no message. */
export const standbyOf = (host: string) => ({
  PG_VERSION: '17',
  'standby.signal': '',
  'postgresql.auto.conf': `primary_conninfo = 'user=postgres password=hidden host=''${host}'''\n`,
});

const BACKUPS = ['snapshot', 'without-snapshots'] as const;

const EMPTY: Expected = {
  columns: BACKUPS,
  text: /empty, so the data may be elsewhere/,
  reason: 'Nothing tells an empty PVC from one that the program misses.',
};
const LEFT_RUNNING: Expected = {
  columns: ['in-place'],
  text: /is left running, because/,
  reason: 'Its PVCs are empty, both now and in the backup.',
};
const NEVER_SAVES: Expected = {
  columns: BACKUPS,
  text: /has its append-only file turned off/,
  reason:
    'The server has no save points, so the backup lacks the keys that are only in its memory.',
};
const ADDRESS: Expected = {
  columns: ['new-name'],
  text: /contains the original's address|^for a copy that cannot reach/,
  reason: 'Beside the original, the copy would use a host name of the original.',
};
const OWN_ADDRESSES: Expected = {
  columns: ['isolated', 'new-namespace'],
  text: /^the DNS names in namespace default become/,
  reason: 'Its settings have a full name, which would lead the copy to the original.',
};
const REPLICAS_STAY: Expected = {
  columns: ['move'],
  text: /stay behind without their primary/,
  reason: 'Only the set of the primary moves.',
};
const UNSAVED: Expected = {
  columns: ['snapshot'],
  text: /if the backup stops its pod, as with --without-snapshots/,
  reason: 'While the server runs, nothing can make it write its newest keys.',
};
const SAVES_ON_STOP: Row = { writesOnlyDump: true, refusals: [UNSAVED], warnings: [UNSAVED] };
const guessed = (reason: string): Expected => ({
  columns: ['lint', 'scale', 'restart', 'delete-pod', 'in-place', 'refresh'],
  text: /^[^.]*probably/,
  reason,
});

/** A set that is not listed gets no refusal, and no warning beyond the routine. */
export const ROWS_OF_TABLE: Readonly<Record<string, Row>> = {
  'cache-no-pvc': {
    refusals: [{ columns: ['in-place'], text: /has none of its data/, reason: 'It has no PVC.' }],
  },
  'cache-pvc': { empty: /./, warnings: [LEFT_RUNNING, NEVER_SAVES] },
  'client-url': { warnings: [ADDRESS] },
  'daily-tag': {
    upgradedTo: 'example.com/notes:2027.1.1',
    warnings: [
      {
        columns: ['in-place'],
        text: /has example.com\/notes:20/,
        reason: 'Any other image may have damaged the data.',
      },
    ],
  },
  'dump-loop': { empty: /^dumps/ },
  'empty-replica': { empty: /-1$/, warnings: [ADDRESS] },
  'etcd-one': { warnings: [ADDRESS] },
  hardened: {
    warnings: [
      guessed('The name of the image does not show that it differs from the official one.'),
    ],
  },
  'lost-found': { empty: /./, warnings: [EMPTY, LEFT_RUNNING] },
  'monitor-target': { warnings: [ADDRESS] },
  'new-empty': { empty: /./, warnings: [EMPTY, LEFT_RUNNING] },
  'own-region': {
    elsewhere: differing('own-region', { data: { REGION: 'b' } }),
    warnings: [
      {
        columns: ['move', 'move-back'],
        text: /^ConfigMap conf differs/,
        reason: 'Each cluster has had its own value since before the first move.',
      },
    ],
  },
  'patroni-shared-store': {
    isAtOnce: true,
    refusals: [
      {
        columns: ['new-name', 'refresh'],
        text: /share the original's coordination records|state elsewhere would not fit/,
        reason: 'A copy would use the same keys in that store as the original.',
      },
    ],
  },
  'pg-nfs-dumps': {
    refusals: [
      {
        columns: ['new-name', 'new-namespace', 'refresh'],
        text: /can write to the original's nfs volume|has no copy/,
        reason: "A copy would overwrite the original's dumps.",
      },
    ],
    warnings: [
      {
        columns: [
          ...BACKUPS,
          'verify',
          'in-place',
          'new-name',
          'isolated',
          'new-namespace',
          'refresh',
        ],
        text: /does not store its nfs volume dumps/,
        reason: 'The dumps are not in the backup, although the database is.',
      },
    ],
  },
  'pg-read-cache': {
    warnings: [
      REPLICAS_STAY,
      {
        columns: ['lint', 'apply'],
        text: /on an emptyDir/,
        reason: 'Its replica clones the primary at each start, which no manifest proves.',
      },
    ],
  },
  'pg-read-set': {
    isWholeNamespace: true,
    // The primary was once cloned from another server, and was then promoted.
    files: {
      'data-db-0': { 'postgresql.auto.conf': standbyOf('old.default.svc')['postgresql.auto.conf'] },
      'data-read-0': standbyOf('db'),
    },
    warnings: [
      REPLICAS_STAY,
      {
        columns: ['in-place', 'isolated', 'new-namespace', 'refresh'],
        text: /are from another moment than their primary/,
        reason: 'Only the running replica shows whether its primary has the log that it needs.',
      },
    ],
  },
  'pg-replica': {
    files: { 'data-db-1': standbyOf('db-0.db') },
    warnings: [
      ADDRESS,
      {
        columns: ['new-name', 'new-namespace', 'refresh'],
        text: /may connect to the primary of the original/,
        reason: 'A replica has the address of its primary in its data.',
      },
    ],
  },
  'pg-separate-dumps': {
    lacksGroupSnapshots: true,
    warnings: [
      {
        columns: ['snapshot'],
        text: /were snapshotted separately/,
        reason: 'The dumps are from another moment, which does the database no harm.',
      },
    ],
  },
  'pg-two-pvcs': { empty: /^dumps/ },
  'pull-secret': {
    elsewhere: differing('pull-secret', { stringData: { '.dockerconfigjson': '{"auths":{}}' } }),
  },
  'redis-and-cronjob': {
    isWholeNamespace: true,
    warnings: [
      {
        columns: ['new-namespace'],
        text: /^warning: CronJob .* will run in the copy|^for a copy that cannot reach/,
        reason: 'Nothing shows what else a CronJob can reach.',
      },
    ],
  },
  'redis-behind-shell': { writesOnlyDump: true },
  'redis-fixed-primary': { warnings: [ADDRESS, OWN_ADDRESSES] },
  'redis-hashed': SAVES_ON_STOP,
  'redis-no-bgsave': SAVES_ON_STOP,
  'redis-no-shell': { writesOnlyDump: true },
  'redis-own-image': { empty: /./ },
  'redis-rdb': { empty: /./ },
  'redis-upgraded': {
    upgradedTo: 'redis:8',
    warnings: [
      {
        columns: ['in-place'],
        text: /has redis:8, but had redis:7/,
        reason: 'Any other image may have damaged the data.',
      },
    ],
  },
  symlink: { warnings: [guessed('Only a look at the PVC shows where the link leads.')] },
};
