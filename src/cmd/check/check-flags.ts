// The flags of `ordinal check`, and the command line that repeats them.
import type { Command } from 'commander';
import { goDurationText } from '../../core/api/meta/go-duration.ts';
import { withoutLogin } from '../../tools/catalog/plan/hide-secrets.ts';
import type { ScenarioName } from '../../tools/check/plan/report.ts';
import type { WorkloadChoice } from '../../tools/check/plan/workloads/find-databases.ts';
import type { RepositoryFlags } from '../repository-options.ts';

export interface CheckFlags extends RepositoryFlags {
  readonly setup?: string;
  readonly postInstall?: string;
  readonly afterRestart?: string;
  readonly workload?: WorkloadChoice['workload'];
  readonly user?: string;
  readonly password?: string;
  readonly passwordSecret?: string;
  readonly write?: string;
  readonly read?: string;
  readonly clientImage?: string;
  readonly maxDowntime?: number;
  readonly maxLoss?: number;
  readonly only?: readonly ScenarioName[];
  readonly skip?: readonly ScenarioName[];
  readonly explore?: number;
  readonly seed?: number;
  readonly replay?: string;
  readonly timeout?: number;
  readonly outage?: number;
  readonly notData?: readonly string[];
  readonly dryRun?: boolean;
  readonly nodes?: number;
  readonly images?: string;
  readonly in?: string;
  readonly baseImage?: string;
  readonly parallel?: number;
  readonly context?: string;
  readonly kubeconfig?: string;
  readonly allowClusterScoped?: boolean;
  readonly keep?: boolean;
  readonly output: 'text' | 'json';
  readonly junit?: string;
  readonly html?: string;
  readonly saveHistory?: string;
  readonly fromHistory?: string;
}

const NOT_REPEATED = [
  'only',
  'skip',
  'explore',
  'seed',
  'replay',
  'keep',
  'parallel',
  'output',
  'junit',
  'html',
  'save-history',
];
const DURATIONS = ['max-downtime', 'max-loss', 'timeout', 'outage'];

/**
 * The command-line flags for repeating this run, with secrets hidden. Options from the options file
 * are omitted, because the file is read again.
 */
export function argumentsToRepeatRun(command: Command, hide: (text: string) => string): string[] {
  const valueOf = (name: string, text: string) => {
    if (name === 'password') return '***';
    // Secrets are hidden only in values and commands, so that a password such as "redis" does not
    // garble the name of a chart or file.
    if (/^(previous-)?set(-string)?$/.test(name))
      return text.replaceAll(/(?<==)(?:\\.|[^,\\])*/gs, hide);
    return /^(write|read|setup|post-install|after-restart)$/.test(name)
      ? hide(text)
      : withoutLogin(text);
  };
  return command.options.flatMap((option) => {
    const name = option.name();
    const attribute = option.attributeName();
    if (command.getOptionValueSource(attribute) !== 'cli' || NOT_REPEATED.includes(name)) return [];
    const flag = option.short ?? `--${name}`;
    const value = command.getOptionValue(attribute) as string | number | string[];
    if (option.isBoolean()) return [flag];
    if (DURATIONS.includes(name)) return [flag, goDurationText(Number(value))];
    return [value].flat().flatMap((item) => [flag, valueOf(name, String(item))]);
  });
}
