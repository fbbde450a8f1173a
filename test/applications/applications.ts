// The rows of the table: small charts in the shapes of real applications, and where their data is.

export interface Store {
  readonly type: keyof typeof SCRIPTS;
  /** What `kubectl exec` takes. */
  readonly writer: string;
  /** They must have the same entries. */
  readonly replicas?: readonly string[];
}

export interface Application {
  /** The name of the chart, of its release and of its namespace. */
  readonly name: string;
  readonly stores: readonly Store[];
  /** It has the value `title`, and the key of a Secret, in its environment. */
  readonly web: string;
  /** The PVCs that have data, and that no backup covers yet. */
  readonly claims: readonly string[];
  /** The user creates this Secret before the installation. */
  readonly existingSecret?: string;
  /** A move of it needs no `--at-once`. */
  readonly hasOnlyOneSet?: true;
  readonly programs: readonly string[];
}

const PSQL = 'psql -h /tmp -U postgres -qAt -v ON_ERROR_STOP=1 -c';

/** Shell scripts that add an entry, and that print all entries in the order of their addition. */
export const SCRIPTS = {
  files: { add: (entry: string) => `echo ${entry} >>/data/entries`, read: 'cat /data/entries' },
  redis: {
    add: (entry: string) => `redis-cli -e rpush entries ${entry}`,
    read: 'redis-cli -e lrange entries 0 -1',
  },
  postgresql: {
    add: (entry: string) =>
      `${PSQL} "create table if not exists entries (id serial, entry text); insert into entries (entry) values ('${entry}')"`,
    read: `${PSQL} 'select entry from entries order by id'`,
  },
};

/** It is the quick form of the table. */
export const NOTES: Application = {
  name: 'notes',
  stores: [
    { type: 'files', writer: 'deploy/web' },
    { type: 'redis', writer: 'cache-0' },
  ],
  web: 'deploy/web',
  claims: ['files'],
  programs: ['redis-server', 'redis-cli'],
};

export const OTHERS: readonly Application[] = [
  {
    name: 'shop',
    stores: [{ type: 'postgresql', writer: 'db-0', replicas: ['read-0'] }],
    web: 'deploy/web',
    claims: ['data-db-0'],
    existingSecret: 'own-key',
    programs: ['psql'],
  },
  {
    name: 'wiki',
    stores: [{ type: 'files', writer: 'deploy/web' }],
    web: 'deploy/web',
    claims: ['pages'],
    programs: [],
  },
  {
    name: 'forge',
    stores: [
      { type: 'files', writer: 'web-0' },
      { type: 'postgresql', writer: 'deploy/db' },
    ],
    web: 'web-0',
    claims: ['data-web-0', 'db'],
    programs: ['psql', 'redis-server', 'redis-cli'],
  },
  {
    name: 'tracker',
    stores: [{ type: 'postgresql', writer: 'db-0' }],
    web: 'deploy/web',
    claims: ['data-db-0'],
    hasOnlyOneSet: true,
    programs: ['psql'],
  },
];
