// Maps the commands of other tools to their Ordinal equivalents, for suggestions.
import { REPAIR_ADVICE } from '../core/base/pure/repair-advice.ts';
const WORDS: Readonly<Record<string, readonly string[]>> = {
  '--version': ['version', '-v'],
  up: ['launch', 'serve', 'init', 'new'],
  down: ['destroy', 'halt', 'shutdown', 'kill'],
  delete: ['remove', 'rm'],
  ls: ['list', 'clusters'],
  status: ['info', 'ps', 'state'],
  why: ['reason'],
  watch: ['follow', 'tail'],
  learn: ['tutorial', 'tour', 'lesson'],
  apply: ['deploy'],
  plan: ['preview'],
  heal: ['fix', 'repair'],
  example: ['examples', 'sample', 'samples', 'template'],
  'backup list': ['backups'],
  'image ls': ['images'],
  'image load': ['load'],
  'image pull': ['pull'],
};

const EDIT = 'change the manifest, and run `ordinal apply -f FILE`';
const FROM_MANIFEST = 'write a manifest of the object, and run `ordinal apply -f FILE`';

/** Ordinal's own way to do what a command of kubectl or another tool does. */
const WAYS: Readonly<Record<string, string>> = {
  annotate: `To annotate an object, ${EDIT}.`,
  attach:
    'Follow a container with `ordinal logs -f POD`, or enter it with `ordinal exec -it POD -- sh`.',
  autoscale: `To add a HorizontalPodAutoscaler, ${FROM_MANIFEST}.`,
  'cluster-info':
    '`ordinal status` shows the embedded cluster, and `ordinal get nodes` any cluster.',
  config:
    'Choose a cluster with --context, and a namespace with -n; the contexts and the current one are in the file ~/.kube/config, or in that of KUBECONFIG.',
  cp: 'Copy a file out with `ordinal exec POD -- cat PATH >FILE`, and in with `ordinal exec -i POD -- tee PATH <FILE >/dev/null`.',
  create: `To create a Secret, a namespace or any other object, ${FROM_MANIFEST}.`,
  debug: `\`ordinal why\` says what is wrong with a pod, and \`ordinal exec -it POD -- sh\` enters it. If it crashes, ${REPAIR_ADVICE}.`,
  describe:
    '`ordinal why TYPE/NAME` says what an object waits for, `ordinal get TYPE/NAME -o yaml` shows all of it, and `ordinal get events` lists the events.',
  diff: '`ordinal plan -f FILE` shows what an apply would change.',
  edit: `To edit an object, ${EDIT}.`,
  events:
    '`ordinal get events` lists the events, and `ordinal watch` follows what happens to pods.',
  explain:
    'To look up a field of a manifest, use kubectl explain; `ordinal why` explains what an object waits for.',
  expose: `To add a Service, ${FROM_MANIFEST}.`,
  label:
    'To label an object, run `ordinal apply -f FILE` with its manifest; for a pod or a node, that needs only apiVersion, kind, the name, and every label that you have applied before, or those are removed.',
  patch: `To patch an object, ${EDIT}; for larger volumes, \`ordinal plan -f FILE\` prints the steps.`,
  'port-forward':
    'On the embedded cluster, `ordinal run -- PROGRAM` reaches every pod and Service, and a Service of type NodePort is on 127.0.0.1; elsewhere, use kubectl port-forward.',
  replace: `To replace an object, ${EDIT}.`,
  run: '`ordinal run -- PROGRAM` runs a program of this machine in the network of the embedded cluster; for a pod, write a manifest, and run `ordinal apply -f FILE`.',
  set: `To set an image, a variable or resources, ${EDIT}.`,
  start:
    '`ordinal up` starts the cluster; to start a stopped set, apply its manifest with stopped: false.',
  stop: '`ordinal down` stops the whole cluster; to stop an OrdinalSet, a MongoDB or a Cassandra, apply its manifest with stopped: true.',
  top: '`ordinal ui` shows the CPU and memory of pods, and `ordinal df` shows how full their volumes are.',
  wait: '`ordinal rollout status sts/NAME` waits until the pods of a set are ready, and `ordinal get TYPE/NAME -w` follows any object.',
};

const ONLY_KUBECTL =
  'api-resources api-versions auth certificate cordon drain kustomize plugin proxy taint uncordon';

/** Ordinal has commands with these names too, which do something else. */
export function isMeantForKubectl(typed: string, rest: readonly string[]): boolean {
  const own = rest.includes('--') ? rest.slice(0, rest.indexOf('--')) : rest;
  if (typed === 'run') return own.some((word) => /^--image(=|$)/.test(word));
  return typed === 'drain' && !/^(--data-dir|--now|$)/.test(own[0] ?? '');
}

/** One sentence for a command that Ordinal does not have, if another tool has it. */
export function answerTo(typed: string): string | undefined {
  if (Object.hasOwn(WAYS, typed)) return WAYS[typed];
  if (ONLY_KUBECTL.split(' ').includes(typed))
    return `Ordinal has nothing like it, so use kubectl ${typed}.`;
  const found = Object.entries(WORDS).find(([, others]) => others.includes(typed));
  return found && `Did you mean \`ordinal ${found[0]}\`?`;
}

/** Ordinal's way for the common options of kubectl that it lacks, by command and options. */
const OPTION_WAYS: readonly (readonly [command: string, options: string, way: string])[] = [
  ['apply', '--dry-run', '`ordinal plan -f FILE` shows what an apply would change.'],
  [
    'get',
    '--output --template',
    'To get single fields, pass the output of -o json to a program such as jq, or use kubectl.',
  ],
  [
    'get',
    '--sort-by --field-selector',
    'To sort or filter, pass the output of -o json to a program such as jq; `ordinal watch` prints in order what happens from now on.',
  ],
  [
    'get',
    '--show-labels -L --label-columns',
    'The output of -o yaml has the labels, and -l selects by them.',
  ],
  ['get', '--no-headers', 'Use -o name for a list of names.'],
  [
    'get',
    '-f --filename',
    'Name the types, as in `ordinal get sts,pods`; `ordinal plan -f FILE` compares a file with the cluster.',
  ],
  [
    'scale',
    '--current-replicas',
    'Check the number with `ordinal get TYPE/NAME`, and omit the option.',
  ],
  ['logs', '--prefix --all-pods', 'With -l, each line begins with the name of its pod.'],
  ['logs', '--all-containers', 'Run the command once for each container, with -c.'],
  [
    'logs',
    '--since --since-time --timestamps',
    'Use --tail for the last lines; `ordinal ui` shows logs with their times.',
  ],
  [
    'delete',
    '--force --grace-period --now',
    'Omit --force, --grace-period and --now, because a forced deletion can let two pods write to one volume; `ordinal why` says what a terminating pod waits for.',
  ],
  [
    'delete',
    '--dry-run',
    '`ordinal get` with the same types, names or selector lists the objects, and deletes nothing.',
  ],
];

export const answerToOption = (command: string, option: string): string | undefined =>
  OPTION_WAYS.find(
    ([name, options]) => name === command && options.split(' ').includes(option),
  )?.[2];
