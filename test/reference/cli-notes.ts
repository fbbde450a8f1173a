// What the command-line reference says in addition to `--help`.
export const INTRODUCTION = `\`ordinal COMMAND --help\` prints the same options. If the package is
installed in one project only, type \`npx ordinalset\` instead of \`ordinal\`. Every command is also
available as a kubectl plugin, such as \`kubectl ordinal why\`.

A command that fails prints one line with the cause, the next step, and a stable
[error code](errors.md) that begins with \`ORD_\`. Most commands then exit with 1. \`lint\`, \`audit\` and \`check\`
exit with 2, because for them 1 means that they have found a problem.
Other exit codes are listed with their commands.

Durations are written as in Go, such as \`90s\` or \`1h30m\`, or with days, such as \`30d\`.`;

const see = (title: string, page: string) => `See [${title}](../guides/${page}).`;

export const NOTES: Readonly<Record<string, string>> = {
  check: see('Checking that your data survives', 'check.md'),
  lint: see('Finding dangerous upgrades', 'lint.md'),
  expand: see('Expanding a volume', 'volumes.md#expanding-a-volume'),
  reassign: see('Upgrading safely', 'lint.md#upgrading-safely'),
  up:
    'The feature gates are `MaxUnavailableStatefulSet`, `ContainerStopSignals`, ' +
    '`StatefulSetSemanticRevisionComparison` and `StaleControllerConsistencyStatefulSet`, and from ' +
    '1.37 on `StatefulSetRecreateStrategy`, `AtomicWriteVolumeUserFields`, `EmptyDirVolumeMode`, ' +
    '`GRPCContainerProbeTLS` and `H2CContainerProbe`. In 1.38, all are on by default. Without a policy, the audit log has all requests ' +
    `without their bodies. ${see('Managing local clusters', 'local-clusters.md')}`,
  down: see('Stopping a cluster', 'local-clusters.md#stopping-a-cluster'),
  save: see('Checkpoints', 'checkpoints.md'),
  reset: see('Checkpoints', 'checkpoints.md#resetting-a-cluster'),
  ls: 'The list includes clusters that have their own `--data-dir`.',
  run:
    'The program has the same files, user, terminal, signals and exit code as without `ordinal`. ' +
    see('Networking', 'networking.md#reaching-the-cluster-from-your-machine'),
  image: `These commands also work while no cluster runs. ${see('Container images', 'images.md')}`,
  'image rm': 'An image is deleted with its last name.',
  'image controller': 'See [Build the image](controller.md#build-the-image).',
  container: see('Running the cluster as a service', 'containers.md#as-a-service'),
  doctor: 'See [Supported machines](machines.md).',
  audit: see('the guide', 'audit.md'),
  why:
    `The object can be \`TYPE/NAME\`, a name or a type. ` +
    `It exits with 0 even if it finds problems. ${see('the guide', 'why.md')}`,
  watch: `It runs until Ctrl-C. JSON output has one object per line. ${see('the guide', 'why.md')}`,
  plan:
    'It exits with 0 if nothing would change, with 2 if something would, and with 1 if a ' +
    `manifest is not valid. ${see('the guide', 'plan.md')}`,
  df:
    'It needs permission for `nodes/proxy`. Usage is known only for PVCs that a pod has mounted. ' +
    'JSON output is in bytes.',
  ui:
    'It prints its link on standard output and runs until Ctrl-C. The variable `BROWSER` selects ' +
    `the browser. ${see('the guide', 'ui.md')}`,
  backup: 'It exits with 3 if the backup was stored but is partial. ' + see('Back up', 'backup.md'),
  restore: `It exits with 1 if any object was not restored. ${see('Restore', 'restore.md')}`,
  move: `\`--context\` and \`-n\` select the source. ${see('Moving an application', 'move.md')}`,
  link: `\`--remove\` also works if the other cluster is unreachable. ${see('Links', 'link.md')}`,
  envtest: see('Testing with envtest', 'testing.md#in-go-with-envtest'),
  install: see('Running in production', 'production.md'),
  uninstall: see('Uninstall', 'production.md#uninstall'),
  adopt: see('Converting a running StatefulSet', 'ordinalset.md#converting-a-running-statefulset'),
  rollout:
    '`undo`, `restart` and `resume` return when the API server has stored the change, unless you ' +
    'pass `--wait`. The error codes are `ORD_ROLLOUT_FAILED`, `ORD_TIMEOUT` and, for a refused ' +
    `change, \`ORD_ROLLOUT\`. ${see('Rollout status', 'ordinalset.md#rollout-status')}`,
  integration: see('Integrations', 'integrations.md'),
  'post-render':
    'It reads up to 32 MiB of manifests from standard input. ' +
    see('Helm', 'integrations.md#charts-that-hard-code-statefulset'),
  controller: 'See [Running it outside the cluster](controller.md#running-it-outside-the-cluster).',
  learn: 'See [The interactive lesson](../tutorial.md#the-interactive-lesson).',
  operator: see('Writing an operator', 'operator.md'),
  break: see('Fault injection', 'break.md'),
  heal: '`ordinal mend` is an alias.',
  completion:
    'Add `source <(ordinal completion bash)` to `~/.bashrc`, or the same with `zsh` to ' +
    '`~/.zshrc` after `compinit`. For fish, add the example to `~/.config/fish/config.fish`.',
};
