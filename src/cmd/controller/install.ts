// `ordinal install`: prints the manifests, or writes them as a Helm chart.
import { manifestText } from '../../operator/manifest-text.ts';
import { controllerChart } from '../../set-controller/chart.ts';
import { installationObjects, type InstallOptions } from '../../set-controller/installation.ts';
import { CHART_FOLDER, writeNewFolder } from '../../host/project/new-folder.ts';
import { word } from '../../host/shell/printed-commands.ts';

/** Returns what to print. Throws OrdinalError `ORD_INSTALL` and `ORD_CHART`. */
export function install(options: InstallOptions, chart: string | undefined): string {
  if (chart === undefined) return manifestText(...installationObjects(options));
  writeNewFolder(chart, controllerChart(options), CHART_FOLDER);
  const where = `--namespace ${word(options.namespace)} --create-namespace`;
  return `helm install ordinal ${word(/^[./]/.test(chart) ? chart : `./${chart}`)} ${where}\n`;
}
