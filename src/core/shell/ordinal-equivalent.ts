// Translates a kubectl command for a user who has no kubectl.
import type { Command } from '../base/pure/command.ts';

interface Verb {
  /** The options that our command has too, besides those for the cluster and the namespace. */
  readonly options: readonly string[];
  /** What its arguments must begin with, if our command takes fewer kinds than kubectl's. */
  readonly operands?: RegExp;
}

const POD = /^((pods?|statefulset|deployment)\/)?[a-z0-9][^/ ]*( |$)/;

const VERBS: Readonly<Record<string, Verb>> = {
  get: { options: ['-A', '--all-namespaces', '-l', '-w', '-o'] },
  delete: { options: ['-f', '-l', '--all', '--cascade', '--wait', '--ignore-not-found'] },
  scale: { options: ['--replicas'] },
  exec: { options: ['-c', '-i', '-t', '-it'], operands: POD },
  logs: { options: ['-c', '-f', '--tail', '-p', '--previous'], operands: POD },
  apply: { options: ['-f', '-R'], operands: /^-f / },
  rollout: {
    options: ['--to-revision', '--revision', '--timeout'],
    operands: /^(status|history|undo|restart) (statefulset|sts)\//,
  },
};

const EVERYWHERE = ['-n', '--namespace', '--kubeconfig', '--context'];
const FORMATS = ['wide', 'yaml', 'json', 'name'];

/**
 * Our command with the same effect, if it supports all the options. It never gets
 * `--allow-data-loss`, so it still asks before it deletes data.
 */
export function ordinalEquivalent({ program, args }: Command): Command | undefined {
  const [name = '', ...rest] = args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
  const verb = program === 'kubectl' && Object.hasOwn(VERBS, name) ? VERBS[name] : undefined;
  if (!verb || verb.operands?.test(rest.join(' ')) === false) return undefined;
  const isSupported = (word: string, at: number) => {
    if (!/^-./.test(word)) return true;
    const [option = '', value = rest[at + 1] ?? ''] = word.split('=');
    if (option === '-o' && !FORMATS.includes(value)) return false;
    return verb.options.includes(option) || EVERYWHERE.includes(option);
  };
  return rest.every(isSupported) ? { program: 'ordinal', args } : undefined;
}
