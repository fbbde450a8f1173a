// `ordinal install`: prints the manifests, or writes them as a Helm chart.
import { quoteForUserShell } from '../../core/shell/printed-commands.ts';
import { manifestText } from '../../operator/framework/manifest-text.ts';
import { controllerChart } from '../../operator/install/chart.ts';
import { installationObjects, type InstallOptions } from '../../operator/install/installation.ts';
import { CHART_FOLDER, writeNewFolder } from '../../operator/scaffold/new-folder.ts';

/** Returns what to print. Throws OrdinalError `ORD_INSTALL` and `ORD_CHART`. */
export function install(options: InstallOptions, chart: string | undefined): string {
  if (chart === undefined) return manifestText(...installationObjects(options));
  writeNewFolder(chart, controllerChart(options), CHART_FOLDER);
  const where = `--namespace ${quoteForUserShell(options.namespace)} --create-namespace`;
  return `helm install ordinal ${quoteForUserShell(/^[./]/.test(chart) ? chart : `./${chart}`)} ${where}\n`;
}
