// Maps the commands of other tools to their Ordinal equivalents, for suggestions.
const WORDS: Readonly<Record<string, readonly string[]>> = {
  '--version': ['version', '-v'],
  up: ['start', 'create', 'launch', 'serve', 'init', 'new'],
  down: ['stop', 'destroy', 'halt', 'shutdown', 'kill'],
  delete: ['remove', 'rm'],
  ls: ['list', 'clusters'],
  status: ['info', 'ps', 'state'],
  why: ['explain', 'reason'],
  watch: ['events', 'follow', 'tail'],
  learn: ['tutorial', 'tour', 'lesson'],
  apply: ['deploy'],
  plan: ['diff', 'preview'],
  heal: ['fix', 'repair'],
  example: ['examples', 'sample', 'samples', 'template'],
  'backup list': ['backups'],
  'image ls': ['images'],
  'image load': ['load'],
  'image pull': ['pull'],
};

const OF_KUBECTL =
  'annotate attach autoscale config cordon cp debug describe drain edit expose label ' +
  'patch port-forward proxy replace set taint top uncordon wait';

/** The whole command that was probably meant: `ordinal up`, `kubectl edit`. */
export function suggestedCommand(typed: string): string | undefined {
  if (OF_KUBECTL.split(' ').includes(typed)) return `kubectl ${typed}`;
  const found = Object.entries(WORDS).find(([, others]) => others.includes(typed));
  return found && `ordinal ${found[0]}`;
}
