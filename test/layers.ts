// Who may import whom. Widening a row needs a decision record (docs/decisions).

/** A room is a folder of src/, or the name of a file that stands directly in it. */
export function roomOf(path: string): string {
  return path.split('/')[1]?.replace(/\.ts$/, '') ?? '';
}

/** Files of src/ that join the rooms; no room may import them. */
export const compositionRoot = ['index', 'integrations', 'set-controller', 'testing', 'cmd'];

/** Room → rooms it may import besides itself. The composition root may import all. */
export const mayImport: Readonly<Record<string, readonly string[]>> = {
  base: [],
  api: ['base/assert'],
  storage: ['base'],
  client: ['base', 'api'],
  apiserver: ['base', 'api', 'storage'],
  workload: ['base', 'api', 'client'],
  'volume-copy': ['base', 'api', 'client'],
  controllers: ['base', 'api', 'client', 'workload', 'volume-copy'],
  explain: ['base', 'api', 'client', 'workload', 'controllers', 'proxy/plan/policy-meaning'],
  ui: ['base', 'api', 'client', 'workload', 'controllers', 'explain', 'lesson', 'rollout'],
  operator: [
    'base',
    'api',
    'client',
    'workload',
    'apiserver/custom-resources/load-engines',
    'apiserver/identity/certificate-authority',
    'apiserver/identity/certificate-builder',
    'apiserver/request-info',
    'host/cluster/apply-manifests',
    'host/console-logger',
    'host/until-stopped',
  ],
  rollout: ['base', 'api', 'client', 'workload', 'controllers'],
  lesson: ['base', 'api', 'client', 'workload', 'explain'],
  node: ['base', 'api', 'client'],
  dns: ['base', 'api', 'client'],
  proxy: ['base', 'api', 'client'],
  network: ['base', 'dns', 'proxy'],
  embedded: [
    'base',
    'api',
    'storage',
    'client',
    'apiserver',
    'controllers',
    'node',
    'dns',
    'proxy',
  ],
  host: [
    'base',
    'api',
    'storage',
    'client',
    'apiserver',
    'controllers',
    'node',
    'dns',
    'proxy',
    'network',
    'embedded',
  ],
  backup: [
    'base',
    'api',
    'client',
    'workload',
    'volume-copy',
    'apiserver/wire/yaml-writer',
    'controllers/persistentvolume/plan/volume-facts',
    'controllers/volumesnapshot/plan/snapshot-facts',
    'node/image/store/tar-encode',
    'node/image/store/tar-entry',
    'node/image/store/tar-reader',
    'node/volume/atomic-writer',
  ],
  move: ['base', 'api', 'client', 'workload', 'volume-copy', 'backup'],
};

/** What decides and does nothing else: pure functions, nothing asynchronous. */
export const planFiles =
  /^src\/(controllers\/[a-z0-9]+|workload|volume-copy|explain|move|node|network|proxy|rollout)\/plan\/|^src\/dns\/(service|clusterset)-records\.ts$/;

/** What they may import besides their own folder and api/. */
export const planImports = [
  'src/base/pure/assert.ts',
  'src/base/pure/backoff.ts',
  'src/base/pure/list-memory.ts',
  'src/base/pure/shared-text.ts',
  'src/base/pure/time.ts',
];

export interface BuiltInRule {
  readonly modules: readonly string[];
  /** Files that may import them. */
  readonly allowed: RegExp;
}

/** Doors to the world, and the rooms that have a key. */
export const builtInRules: readonly BuiltInRule[] = [
  {
    modules: ['node:child_process', 'node:worker_threads', 'node:cluster'],
    // Who removes what a killed backup was writing is a process of its own.
    allowed: /^src\/(node|host|cmd|volume-copy\/agent)\/|^src\/backup\/unfinished-files\.ts$/,
  },
  {
    modules: ['node:fs', 'node:fs/promises'],
    // A kubeconfig names files of certificates; the testing library keeps volumes somewhere.
    allowed:
      /^src\/(storage|node|host|backup|cmd|set-controller|volume-copy\/agent)\/|^src\/(client\/kubeconfig|testing)\.ts$/,
  },
  {
    modules: ['node:net', 'node:dgram'],
    allowed: /^src\/(apiserver|client|dns|network|node|host|cmd|set-controller)\//,
  },
];

export interface BannedCall {
  readonly what: string;
  readonly pattern: RegExp;
}

/** Time, chance and surroundings come in through options, so that a run can be repeated. */
export const bannedCalls: readonly BannedCall[] = [
  { what: 'Date.now', pattern: /\bDate\.now\b/ },
  { what: 'new Date()', pattern: /\bnew Date\(\)/ },
  { what: 'performance.now', pattern: /\bperformance\.now\b/ },
  { what: 'Math.random', pattern: /\bMath\.random\b/ },
  { what: 'randomUUID, randomInt', pattern: /\brandom(UUID|Int)\b/ },
  { what: 'setTimeout, setInterval', pattern: /(?<![.\w])set(Timeout|Interval)\(/ },
  { what: 'process.env', pattern: /\bprocess\.env\b/ },
  { what: 'process.exit', pattern: /\bprocess\.exit\(/ },
  { what: 'console', pattern: /(?<![.\w])console\./ },
];

/** Rooms that are the door to them, and the one file that is it in a browser. */
export const bannedCallsAllowed =
  /^src\/(base|host|cmd)\/|^src\/set-controller\/guard\.ts$|^src\/ui\/page\/browser-clock\.ts$/;
