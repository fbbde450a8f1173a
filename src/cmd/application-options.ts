// The options that specify the application for `check`, `lint` and `plan`.
import type { Command } from 'commander';
import { DEFAULT_VERSION } from '../core/api/emulated-version.ts';
import { nonEmpty, repeatable } from './options.ts';

/**
 * Adds the options whose values are `ApplicationFlags`. Options that the caller adds next appear in
 * the same help group.
 */
export function addApplicationOptions(command: Command): Command {
  command
    .optionsGroup('The application:')
    .option(
      '-f, --filename <path>',
      'manifests: a file, a folder, or - for standard input; can be repeated',
      repeatable,
    )
    .option('-R, --recursive', 'also read the subfolders of -f')
    .option('-k, --kustomize <dir>', 'a folder with a kustomization', nonEmpty);
  return addChartOptions(command)
    .option('--release <name>', 'name of the Helm release (default: check)', nonEmpty)
    .option('-n, --namespace <name>', 'namespace to install into (default: default)', nonEmpty)
    .option(
      '--previous <path>',
      'the chart, kustomization or manifests from which the upgrade starts',
      nonEmpty,
    )
    .option(
      '--previous-version <version>',
      'the version of the chart from which the upgrade starts',
      nonEmpty,
    )
    .option(
      '--previous-values <file>',
      'values from which the upgrade starts; with any --previous-values or --previous-set option, the previous version gets no others; can be repeated',
      repeatable,
    )
    .option(
      '--previous-set <key=value>',
      'a value from which the upgrade starts; can be repeated',
      repeatable,
    )
    .option(
      '--previous-set-string <key=value>',
      'a text value from which the upgrade starts; can be repeated',
      repeatable,
    )
    .option(
      '--previous-set-file <key=file>',
      'a value from which the upgrade starts, read from a file; can be repeated',
      repeatable,
    )
    .option(
      '--kube-version <version>',
      `version of Kubernetes for which the rules of lint render the chart (default: ${DEFAULT_VERSION})`,
      nonEmpty,
    )
    .option(
      '--api-versions <list>',
      'APIs that your cluster has besides those of Kubernetes, as GROUP/VERSION or GROUP/VERSION/KIND; can be repeated',
      repeatable,
    );
}

export function addChartOptions(command: Command): Command {
  return command
    .option(
      '--chart <chart>',
      'a Helm chart: a folder, an archive, REPOSITORY/NAME or an oci:// reference; needs helm',
      nonEmpty,
    )
    .option('--version <version>', 'version of the chart (default: the latest)', nonEmpty)
    .option('--repo <url>', 'URL of the repository that has the chart', nonEmpty)
    .option(
      '--values <file>',
      'values of the chart, or - for standard input; can be repeated',
      repeatable,
    )
    .option('--set <key=value>', 'a value of the chart; can be repeated', repeatable)
    .option(
      '--set-string <key=value>',
      'a value of the chart that stays text; can be repeated',
      repeatable,
    )
    .option(
      '--set-file <key=file>',
      'a value of the chart, read from a file; can be repeated',
      repeatable,
    );
}
