// Unsound applications whose data a backup would lack, or a stop would lose.
import { manifestsOf } from '../sound-sets.ts';
import { dataAt, edited, PASSES, shell, type Twin } from './twin.ts';

const LOSES = /loses its data/;
const STOPS = { apply: LOSES, scale: LOSES, restart: LOSES, 'delete-pod': LOSES, move: LOSES };
const PARTIAL = /^partial: the database is not in the backup/;

const NEVER_SAVES = /^(?!.*stopping pod).*no save points, so the backup lacks the keys/s;

const unsaved = (fault: string, reason: RegExp): Twin => ({
  manifests: edited('redis-rdb', { server: { env: [{ name: 'PRETEND', value: fault }] } }),
  writesOnlyDump: true,
  refusals: { snapshot: reason, 'without-snapshots': reason },
});

export const BACKUP_TWINS: Readonly<Record<string, Twin>> = {
  'a PostgreSQL beside its PVC': {
    manifests: edited('subpath', { server: dataAt('/data') }),
    empty: /./,
    refusals: {
      ...STOPS,
      snapshot: PARTIAL,
      'without-snapshots': PARTIAL,
      verify: /has started with an empty database/,
      'in-place': LOSES,
    },
  },
  "a PVC that the volume of Bitnami's PostgreSQL covers": {
    manifests: edited('bitnami-pg', { server: dataAt('/bitnami') }),
    runtime: 'containerd://2.1.0',
    empty: /./,
    refusals: { ...STOPS, snapshot: PARTIAL, 'in-place': LOSES },
  },
  'a Secret that moves PostgreSQL off its PVC': {
    manifests: edited('pgdata-secret', { config: { dir: '/hidden/data' } }),
    empty: /./,
    refusals: { ...STOPS, lint: PASSES, snapshot: PARTIAL },
  },
  'a Redis with an append-only file beside its PVC': {
    manifests: edited('redis-dir', { server: { args: ['--appendonly', 'yes'] } }),
    empty: /./,
    refusals: { snapshot: PARTIAL, verify: /has started with an empty database/ },
  },
  'that Redis in a script, but only in a verification': {
    manifests: edited('redis-dir', {
      server: shell('umask 77; exec redis-server --appendonly yes'),
    }),
    empty: /./,
    refusals: { snapshot: PASSES, verify: /has started with an empty database/ },
  },
  'a Redis behind a shell, whose password is unknown': unsaved(
    'locked,not-first',
    /could not be asked to save/,
  ),
  'a Redis whose password is unknown, on a full volume': unsaved('locked,full', /Expand the PVC/),
  'a Redis whose password is unknown, and whose dump is beside its PVC': {
    manifests: edited('redis-hashed', { server: { args: ['--dir', '/tmp'] } }),
    writesOnlyDump: true,
    refusals: { 'without-snapshots': /^partial: (?!.*--without-snapshots)/ },
  },
  'a Redis that refuses BGSAVE, and whose manifest turns saving off': {
    manifests: edited('redis-no-bgsave', {
      server: {
        args: ['--rename-command', 'BGSAVE', '', '--save', ''],
        env: [{ name: 'PRETEND', value: 'has-keys' }],
      },
    }),
    writesOnlyDump: true,
    refusals: { 'without-snapshots': PASSES },
    warning: NEVER_SAVES,
  },
  'a Redis without a shell, whose password is unknown, and whose saving is turned off': {
    manifests: edited('redis-no-shell', {
      server: {
        args: ['--save', '', '--appendonly', 'no'],
        env: [{ name: 'PRETEND', value: 'no-shell,locked' }],
      },
    }),
    writesOnlyDump: true,
    refusals: { 'without-snapshots': PASSES },
    warning: NEVER_SAVES,
  },
  'a Redis on a nearly full volume': unsaved('full', /has not saved.*Expand the PVC/),
  'a PostgreSQL on the NFS share for its dumps': {
    manifests: edited('pg-nfs-dumps', {
      server: { volumeMounts: [{ name: 'dumps', mountPath: '/var/lib/postgresql/data' }] },
    }),
    refusals: { snapshot: /^partial: PostgreSQL keeps its files on the nfs volume/ },
  },
  'separate snapshots of the data and the log of PostgreSQL': {
    manifests: manifestsOf('pg-wal-in-group'),
    lacksGroupSnapshots: true,
    refusals: { snapshot: /^partial: .*log on different PVCs/, 'without-snapshots': PASSES },
  },
  'a ZooKeeper whose transaction log is in /datalog': {
    manifests: edited('zookeeper-own-config', { server: dataAt('/data') }),
    refusals: { restart: /transaction log in \/datalog/, move: /transaction log in \/datalog/ },
  },
  'a config server with its PVC at /data/db': {
    manifests: edited('configsvr-default', { server: dataAt('/data/db') }),
    empty: /./,
    refusals: { 'delete-pod': /in \/data\/configdb/ },
  },
};
