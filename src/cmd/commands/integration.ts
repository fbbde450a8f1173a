// Declares the arguments and options of `ordinal integration …`.
import { join } from 'node:path';
import { Command } from 'commander';
import { PACKAGE_ROOT, quoteForUserShell } from '../../core/shell/printed-commands.ts';
import { nonEmpty } from '../options.ts';
import { backupScheduleCommand } from './integration-backup.ts';

export function integrationCommand(): Command {
  const command = new Command('integration').description(
    'generate configuration for kustomize, Helm, Argo CD, Prometheus or scheduled backups',
  );
  for (const subcommand of [
    kustomize(),
    helm(),
    argoCd(),
    prometheus(),
    backupScheduleCommand(printYaml),
  ]) {
    command.addCommand(subcommand.showHelpAfterError('(see --help)'));
  }
  return command;
}

function kustomize(): Command {
  return new Command('kustomize')
    .description('write a component that makes kustomize treat OrdinalSets like StatefulSets')
    .argument('<dir>', 'folder to create', nonEmpty)
    .action(async (folder: string) => {
      const { kustomizeComponent } = await import('../../operator/integrations/kustomize.ts');
      await write(folder, await kustomizeComponent());
      print(
        `Add ${quoteForUserShell(folder)} to \`components\` in the kustomization that has the OrdinalSet.\n`,
      );
    });
}

function helm(): Command {
  return new Command('helm')
    .description('write the Helm 4 plugin for `--post-renderer ordinal`')
    .argument('<dir>', 'folder to create', nonEmpty)
    .action(async (folder: string) => {
      const { helmPlugin } = await import('../../operator/integrations/helm.ts');
      await write(folder, helmPlugin(join(PACKAGE_ROOT, 'bin/ordinal.js')));
      process.stderr.write('Wrote the plugin. Install it with:\n');
      print(`helm plugin install ${quoteForUserShell(folder)}\n`);
    });
}

function argoCd(): Command {
  return new Command('argocd')
    .description('print health checks as a merge patch for the ConfigMap argocd-cm')
    .action(async () => {
      const { argoCdPatch } = await import('../../operator/integrations/argo-cd.ts');
      await printYaml(argoCdPatch());
    });
}

function prometheus(): Command {
  return new Command('prometheus')
    .description('print alerting rules as a Prometheus rule file')
    .option('--operator', 'print a PodMonitor and a PrometheusRule instead', false)
    .option('-n, --namespace <name>', 'namespace of the controller', nonEmpty, 'ordinal-system')
    .action(async ({ operator, namespace }: { operator: boolean; namespace: string }) => {
      const { alertRules, prometheusOperatorObjects } =
        await import('../../operator/integrations/prometheus.ts');
      await printYaml(...(operator ? prometheusOperatorObjects(namespace) : [alertRules()]));
    });
}

async function write(folder: string, files: Readonly<Record<string, string>>): Promise<void> {
  const { writeNewFolder } = await import('../../operator/scaffold/new-folder.ts');
  const action = 'name a new folder, or delete this one to generate it again';
  writeNewFolder(folder, files, { code: 'ORD_INTEGRATION', action });
}

async function printYaml(...objects: readonly object[]): Promise<void> {
  const { manifestText } = await import('../../operator/framework/manifest-text.ts');
  print(manifestText(...objects));
}

function print(text: string): void {
  process.stdout.write(text, () => process.exit());
}
