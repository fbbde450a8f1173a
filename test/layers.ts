// The import rules of src/. Every rule names folders, never files. Widening a rule needs a decision
// record (docs/decisions).

const CLIENT_LAYER = ['base', 'api', 'client'];
const SERVER_PARTS = [
  ...CLIENT_LAYER,
  'apiserver',
  'controllers',
  'faults',
  'multicluster/link',
  'multicluster/serviceimport',
  'net',
  'node',
  'pki',
  'storage',
  'workload',
];
const EXPLAINERS = [...CLIENT_LAYER, 'workload', 'controllers'];

/** The entry points and the command line. They may import everything, and nothing imports them. */
export const entryModules = ['cmd', 'index', 'testing'];

/** What each folder may import besides itself. The rule of the innermost folder applies. */
export const mayImport: Readonly<Record<string, readonly string[]>> = {
  base: ['base/pure'],
  'base/pure': [],
  api: ['base/pure'],
  archive: ['base'],
  pki: ['base', 'api'],
  storage: ['base'],
  client: ['base', 'api'],
  apiserver: ['base', 'api', 'archive', 'pki', 'storage'],
  workload: CLIENT_LAYER,
  faults: CLIENT_LAYER,
  'volume-copy': [...CLIENT_LAYER, 'archive'],
  node: [...CLIENT_LAYER, 'archive'],
  net: [...CLIENT_LAYER, 'net/transport', 'node/runtime'],
  'net/transport': ['base', 'api'],
  controllers: [...CLIENT_LAYER, 'workload', 'volume-copy'],
  owners: CLIENT_LAYER,
  backup: [...CLIENT_LAYER, 'archive', 'owners', 'workload', 'volume-copy'],
  'multicluster/link': [...CLIENT_LAYER, 'net', 'pki'],
  'multicluster/serviceimport': CLIENT_LAYER,
  'multicluster/move': [...CLIENT_LAYER, 'workload', 'volume-copy', 'backup'],
  reassign: [...CLIENT_LAYER, 'owners'],
  catalog: ['base/pure', 'api'],
  lint: ['base', 'api', 'apiserver', 'catalog'],
  audit: [...CLIENT_LAYER, 'catalog', 'lint', 'owners/plan'],
  explain: [...EXPLAINERS, 'catalog', 'net/policy/plan'],
  rollout: EXPLAINERS,
  lesson: [...CLIENT_LAYER, 'workload', 'explain'],
  dashboard: [...EXPLAINERS, 'audit', 'explain', 'lesson', 'rollout'],
  operator: [...CLIENT_LAYER, 'workload', 'pki'],
  'operator/harness': [...CLIENT_LAYER, 'operator', 'apiserver'],
  embedded: SERVER_PARTS,
  host: [
    ...SERVER_PARTS,
    'archive',
    'catalog',
    'embedded',
    'dashboard',
    'explain',
    'lesson',
    'lint',
  ],
  envtest: ['base', 'api', 'apiserver', 'embedded', 'host', 'pki', 'storage'],
  checkpoint: ['base', 'api', 'apiserver', 'archive', 'storage', 'node', 'host'],
  check: [
    ...CLIENT_LAYER,
    'workload',
    'backup',
    'catalog',
    'checkpoint',
    'explain',
    'faults',
    'host',
    'lint',
    'volume-copy',
  ],
  'set-controller': [...CLIENT_LAYER, 'workload', 'controllers', 'operator', 'host'],
  integrations: [...CLIENT_LAYER, 'apiserver', 'operator', 'set-controller'],
};

/** Whether a file is in one of the folders of src/, or is the top-level file of that name. */
export function isIn(path: string, folders: readonly string[]): boolean {
  return folders.some((folder) => path.startsWith(`src/${folder}/`) || path === `src/${folder}.ts`);
}

/** The folder whose rule applies to a file. */
export function moduleOf(path: string): string | undefined {
  const folders = [...entryModules, ...Object.keys(mayImport)];
  return folders.filter((folder) => isIn(path, [folder])).sort((a, b) => b.length - a.length)[0];
}

/** Planners are pure and synchronous. They import only other planners, `api` and `base/pure`. */
export const planFiles = /^src\/(?!dashboard\/page\/).*\/plan\//;

export interface BuiltInRule {
  readonly modules: readonly string[];
  /** The folders that may import them. */
  readonly folders: readonly string[];
}

export const builtInRules: readonly BuiltInRule[] = [
  {
    modules: ['node:child_process', 'node:worker_threads', 'node:cluster'],
    folders: ['node', 'host', 'volume-copy/agent', 'backup/storage/cleanup'],
  },
  {
    modules: ['node:fs', 'node:fs/promises'],
    folders: [
      'base',
      'storage',
      'node',
      'host',
      'backup',
      'checkpoint',
      'cmd',
      'envtest',
      'testing',
      'client/connection',
      'net/policy',
      'set-controller/fencing',
      'volume-copy/agent',
    ],
  },
  {
    modules: ['node:net', 'node:dgram'],
    folders: [
      'apiserver',
      'check/agent',
      'client',
      'net',
      'node',
      'host',
      'cmd',
      'envtest',
      'multicluster/link/tunnel',
      'set-controller/fencing',
    ],
  },
];

export interface BannedCall {
  readonly what: string;
  readonly pattern: RegExp;
}

/** Time, randomness and the environment are passed in as options, so that a run can be repeated. */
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

/** The folders that provide them to the others. */
export const bannedCallsAllowed = [
  'base',
  'host',
  'cmd',
  'envtest',
  'set-controller/fencing',
  'dashboard/page/browser',
];
