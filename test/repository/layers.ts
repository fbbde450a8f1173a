// The import rules of src/. They name folders, except for the planner's front door. Widening a rule
// needs a decision record (docs/decisions).

/** The folders of src/. Each imports only those before it. */
export const groups = ['core', 'statefulset', 'cluster', 'operator', 'tools', 'cmd'];

const within =
  (group: string) =>
  (...folders: string[]) =>
    folders.map((folder) => `${group}/${folder}`);
const core = within('core');
const cluster = within('cluster');
const operator = within('operator');
const tools = within('tools');

const CLIENT = core('base', 'api', 'client', 'volume-guard');
const WORKLOAD = [...CLIENT, 'core/workload'];
export const PLANNER = 'statefulset/controller/plan';
const SERVER_PARTS = [
  ...WORKLOAD,
  'core/pki',
  'statefulset/controller',
  ...cluster('apiserver', 'controllers', 'faults', 'multicluster', 'net', 'node', 'storage'),
];
const BELOW_BACKUP = [
  ...WORKLOAD,
  ...core('archive', 'volume-copy'),
  PLANNER,
  ...tools('catalog', 'members', 'databases', 'owners', 'stops'),
];
const LINT_INPUT = [
  ...CLIENT,
  ...core('archive', 'shell', 'user-files'),
  ...tools('catalog', 'lint', 'owners/plan'),
];

/** The folders of tools/backup, from the bottom. Each imports only those before it. */
const BACKUP_FLOORS = [
  'plan',
  'format',
  'storage',
  'objects',
  'retention',
  'read',
  'files',
  'unfinished',
  'create',
  'restore',
  'verify',
].map((floor) => `tools/backup/${floor}`);

/** The same for tools/backup/restore. The files beside these folders may import all of them. */
const RESTORE_FLOORS = [
  'plan',
  'live',
  'objects',
  'operators',
  'waiting',
  'blockers',
  'claims',
  'request',
  'copies',
  'isolated',
  'prepare',
  'creation',
  'one-object',
  'in-place',
  'precautions',
].map((floor) => `tools/backup/restore/${floor}`);
const BELOW_RESTORE = [
  ...BELOW_BACKUP,
  ...BACKUP_FLOORS.slice(0, BACKUP_FLOORS.indexOf('tools/backup/restore')),
];

const rulesOfFloors = (floors: readonly string[], ground: readonly string[]) =>
  Object.fromEntries(floors.map((floor, index) => [floor, [...ground, ...floors.slice(0, index)]]));

/** The entry points and the command line. They may import everything, and nothing imports them. */
export const entryModules = ['cmd', 'index', 'testing'];

/** What each folder may import besides itself. The rule of the innermost folder applies. */
export const mayImport: Readonly<Record<string, readonly string[]>> = {
  'core/base': core('base/pure'),
  'core/base/pure': [],
  'core/api': core('base/pure'),
  'core/archive': core('base'),
  'core/shell': core('base'),
  'core/pki': core('base', 'api'),
  'core/client': core('base', 'api'),
  'core/volume-guard': core('base', 'api', 'client'),
  'core/user-files': CLIENT,
  'core/workload': CLIENT,
  'core/volume-copy': [...CLIENT, 'core/archive'],

  'statefulset/controller': [...WORKLOAD, 'core/volume-copy'],
  'statefulset/rollout': [...WORKLOAD, 'statefulset/controller'],

  'cluster/storage': core('base'),
  'cluster/apiserver': [...core('base', 'api', 'archive', 'pki'), 'cluster/storage'],
  'cluster/faults': CLIENT,
  'cluster/node': [...CLIENT, 'core/archive'],
  'cluster/net': [...CLIENT, ...cluster('net/transport', 'node/runtime')],
  'cluster/net/transport': core('base', 'api'),
  'cluster/controllers': WORKLOAD,
  'cluster/multicluster/link': [...CLIENT, 'core/pki', 'cluster/net'],
  'cluster/multicluster/serviceimport': CLIENT,
  'cluster/embedded': SERVER_PARTS,
  'cluster/host': [...SERVER_PARTS, ...core('archive', 'shell', 'user-files'), 'cluster/embedded'],
  'cluster/envtest': [
    ...core('base', 'api', 'pki', 'shell'),
    ...cluster('apiserver', 'embedded', 'host', 'storage'),
  ],
  'cluster/checkpoint': [
    ...core('base', 'api', 'archive', 'shell', 'volume-guard'),
    ...cluster('apiserver', 'storage', 'node', 'host'),
  ],

  'operator/framework': [...WORKLOAD, 'core/pki'],
  'operator/framework/harness': [...CLIENT, 'cluster/apiserver', 'operator/framework'],
  'operator/install': [...WORKLOAD, 'statefulset/controller', 'cluster/host', 'operator/framework'],
  'operator/integrations': [...CLIENT, 'cluster/apiserver', ...operator('framework', 'install')],
  'operator/scaffold': [...core('base', 'api', 'shell'), 'cluster/host/image'],

  'tools/catalog': core('base/pure', 'api'),
  'tools/owners': [...CLIENT, 'tools/catalog'],
  'tools/members': [...WORKLOAD, 'tools/catalog'],
  'tools/databases': [...WORKLOAD, 'core/volume-copy', ...tools('catalog', 'members')],
  'tools/stops': [
    ...WORKLOAD,
    'core/volume-copy',
    PLANNER,
    ...tools('catalog', 'members', 'databases'),
  ],
  'tools/backup': [...BELOW_BACKUP, ...BACKUP_FLOORS],
  ...rulesOfFloors(BACKUP_FLOORS, BELOW_BACKUP),
  'tools/backup/restore': [...BELOW_RESTORE, ...RESTORE_FLOORS],
  ...rulesOfFloors(RESTORE_FLOORS, BELOW_RESTORE),
  'tools/move': [
    ...WORKLOAD,
    'core/volume-copy',
    PLANNER,
    ...tools('backup', 'catalog', 'members', 'databases', 'stops', 'owners'),
  ],
  'tools/reassign': [...CLIENT, 'tools/owners'],
  'tools/expand': [...WORKLOAD, ...tools('catalog', 'owners', 'backup/plan')],
  'tools/lint': [...core('base', 'api'), 'cluster/apiserver', ...tools('catalog', 'owners/plan')],
  'tools/lint/render': LINT_INPUT,
  'tools/lint/repository': [...LINT_INPUT, ...cluster('host/directory', 'node/image/registry')],
  'tools/lint/github': LINT_INPUT,
  'tools/audit': [
    ...CLIENT,
    ...tools('catalog', 'lint', 'owners/plan', 'backup/plan', 'backup/unfinished'),
  ],
  'tools/explain': [
    ...WORKLOAD,
    'core/shell',
    'statefulset/controller',
    ...cluster('controllers', 'net/policy/plan'),
    ...tools('catalog', 'members/plan', 'stops', 'backup/plan', 'backup/unfinished'),
    ...tools('expand/plan', 'owners'),
  ],
  'tools/apply': [
    ...WORKLOAD,
    'core/user-files',
    'statefulset',
    ...tools('explain', 'lint', 'objects', 'stops/plan'),
  ],
  'tools/objects': [
    ...WORKLOAD,
    PLANNER,
    ...tools('catalog', 'owners/plan', 'stops', 'explain/plan', 'lint/plan'),
  ],
  'tools/lesson': [...WORKLOAD, ...cluster('faults', 'host/lifecycle'), 'tools/explain'],
  'tools/dashboard': [
    ...WORKLOAD,
    'core/shell',
    'statefulset',
    ...tools('apply', 'audit', 'expand/plan', 'explain', 'lesson', 'objects'),
  ],
  'tools/check': [
    ...WORKLOAD,
    ...core('shell', 'user-files', 'volume-copy'),
    ...cluster('checkpoint', 'faults', 'host'),
    ...tools('backup', 'catalog', 'explain', 'lint', 'members/plan'),
  ],
};

/** The only way to the steps of a single database. */
export const DATABASE_LIST = 'src/tools/databases/databases.ts';
/** These modules reach a database only through that list and the functions of the catalog. */
export const WITHOUT_DATABASES = tools('backup', 'move', 'stops');
export const CATALOG_ENTRIES = tools('catalog/plan/databases', 'catalog/plan/clustering');

/** What the tools and commands may import of the planner: its input, a plan, and an outlook. */
export const plannerDoor = ['observed-set', 'plan', 'outlook'];

/** `tools/explain` also runs the planner forward, and words its waits. Keep this list short. */
export const plannerFilesOfExplain = {
  'the input and the output of a plan': [
    'snapshot',
    'revisions',
    'claims',
    'leader/drain',
    'leader/leader-record',
    'rollout/group',
  ],
  'what a sync does around a plan': [
    'acceptance/judge-edit',
    'acceptance/retained-claims',
    'acceptance/stalled-set',
    'cache/pod-facts',
    'status',
  ],
  'the waits': ['waits/gates', 'waits/waits'],
  'a rollout that is held': [
    'find-members',
    'rollout/down-members',
    'rollout/placement',
    'rollout/trial',
    'rollout/verify',
  ],
  'quorums, leaders and stops': [
    'fencing/guard-container',
    'leader/no-leader',
    'membership/other-budgets',
    'membership/quorum',
    'rollout/conditions',
    'stop/stop-record',
  ],
  'members that leave': [
    'claim-changes',
    'membership/leave',
    'membership/restart-to-leave',
    'membership/started-members',
  ],
  'edits of PVCs': [
    'volumes/abandoned-migration',
    'volumes/claim-edits',
    'volumes/claim-writes',
    'volumes/migration',
  ],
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
export const planFiles = /^src\/(?!tools\/dashboard\/page\/).*\/plan\//;

export interface BuiltInRule {
  readonly modules: readonly string[];
  /** The folders that may import them. */
  readonly folders: readonly string[];
}

/** A feature keeps its own input and output, beside its pure `plan/`. These folders have it. */
const INPUT_AND_OUTPUT = [
  'core/shell',
  'cluster/host',
  'operator/scaffold',
  ...tools(
    'lint/render',
    'lint/repository',
    'lint/github',
    'dashboard/host',
    'backup/storage/restic',
  ),
];

export const builtInRules: readonly BuiltInRule[] = [
  {
    modules: ['node:child_process', 'node:worker_threads', 'node:cluster'],
    folders: [
      ...INPUT_AND_OUTPUT,
      'core/volume-copy/agent',
      'cluster/node',
      'tools/backup/storage/cleanup',
    ],
  },
  {
    modules: ['node:fs', 'node:fs/promises'],
    folders: [
      ...INPUT_AND_OUTPUT,
      ...core('base', 'client/connection', 'user-files', 'volume-copy/agent'),
      ...cluster('storage', 'node', 'checkpoint', 'envtest', 'net/policy'),
      'operator/install/fencing',
      ...tools('backup', 'check/observe', 'lesson'),
      'cmd',
      'testing',
    ],
  },
  {
    modules: ['node:net', 'node:dgram'],
    folders: [
      ...INPUT_AND_OUTPUT,
      'core/client',
      ...cluster('apiserver', 'net', 'node', 'envtest', 'multicluster/link/tunnel'),
      'operator/install/fencing',
      'tools/check/agent',
      'cmd',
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
  ...INPUT_AND_OUTPUT,
  'core/base',
  'cluster/envtest',
  'operator/install/fencing',
  'tools/dashboard/page/browser',
  'cmd',
];
