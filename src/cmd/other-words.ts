// Maps the commands of other tools to their Ordinal equivalents, for suggestions.
const WORDS: Readonly<Record<string, readonly string[]>> = {
  '--version': ['version', '-v'],
  up: ['start', 'launch', 'serve', 'init', 'new'],
  down: ['stop', 'destroy', 'halt', 'shutdown', 'kill'],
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

/** Ordinal's own way to do what a command of kubectl does. */
const WAYS: Readonly<Record<string, string>> = {
  annotate: `To annotate an object, ${EDIT}.`,
  attach:
    'Follow a container with `ordinal logs -f POD`, or enter it with `ordinal exec -it POD -- sh`.',
  autoscale: `To add a HorizontalPodAutoscaler, ${FROM_MANIFEST}.`,
  'cluster-info':
    '`ordinal status` shows the embedded cluster, and `ordinal get nodes` any cluster.',
  config:
    'Choose a cluster with --context, and a namespace with -n; to change the kubeconfig, use kubectl config.',
  cp: 'Copy a file out with `ordinal exec POD -- cat PATH >FILE`, and in with `ordinal exec -i POD -- tee PATH <FILE`.',
  create: `To create a Secret, a namespace or any other object, ${FROM_MANIFEST}.`,
  debug: '`ordinal why` says what is wrong with a pod, and `ordinal exec -it POD -- sh` enters it.',
  describe:
    '`ordinal why TYPE/NAME` says what an object waits for, and `ordinal get TYPE/NAME -o yaml` shows all of it.',
  diff: '`ordinal plan -f FILE` shows what an apply would change.',
  edit: `To edit an object, ${EDIT}.`,
  events:
    '`ordinal get events` lists the events, and `ordinal watch` follows what happens to pods.',
  explain:
    'To look up a field of a manifest, use kubectl explain; `ordinal why` explains what an object waits for.',
  expose: `To add a Service, ${FROM_MANIFEST}.`,
  label: `To label an object, ${EDIT}.`,
  patch: `To patch an object, ${EDIT}.`,
  'port-forward':
    'On the embedded cluster, `ordinal run -- PROGRAM` reaches every pod and Service, and a Service of type NodePort is on 127.0.0.1; elsewhere, use kubectl port-forward.',
  replace: `To replace an object, ${EDIT}.`,
  set: `To set an image, a variable or resources, ${EDIT}.`,
  top: '`ordinal ui` shows the CPU and memory of pods, and `ordinal df` shows how full their volumes are.',
  wait: '`ordinal apply -f FILE --wait` and `ordinal rollout status sts/NAME` wait until the pods are ready.',
};

const ONLY_KUBECTL =
  'api-resources api-versions auth certificate cordon drain kustomize plugin proxy taint uncordon';

/** One sentence for a command that Ordinal does not have, if another tool has it. */
export function answerTo(typed: string): string | undefined {
  if (Object.hasOwn(WAYS, typed)) return WAYS[typed];
  if (ONLY_KUBECTL.split(' ').includes(typed))
    return `Ordinal has nothing like it, so use kubectl ${typed}.`;
  const found = Object.entries(WORDS).find(([, others]) => others.includes(typed));
  return found && `Did you mean ordinal ${found[0]}?`;
}
