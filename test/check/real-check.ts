// Runs the scenario code of `ordinal check` on the real cluster of test/real/cluster.sh.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { CheckedCluster, ClusterSource } from '../../src/check/checked-cluster.ts';
import { chartInstaller } from '../../src/check/installers.ts';
import type { CheckReport } from '../../src/check/plan/report.ts';
import { runCheck } from '../../src/check/run-check.ts';
import { openCluster } from '../../src/index.ts';
import { runCommand } from '../e2e/kubectl.ts';
import { Api, oncePerKey, outputOf } from '../scenarios/cluster.ts';
import { APPLICATIONS, type Bug } from './catalog.ts';
import type { ChartVersion } from './chart-version.ts';

const SCRIPT = fileURLToPath(new URL('../real/cluster.sh', import.meta.url));
const NAMESPACE = 'checked';
const IMAGE_TIMEOUT_MS = 900_000;
/** A disk takes much longer to move to another node than on the embedded cluster. */
const RECOVERY_MS = 60_000;

const imageLoaderOf = oncePerKey(async (directory) =>
  oncePerKey(async (name) => {
    const argv = [SCRIPT, 'image', directory, name];
    outputOf(argv, await runCommand(argv, { timeoutMs: IMAGE_TIMEOUT_MS }));
  }),
);

export async function checkOnRealCluster(
  directory: string,
  bug: Bug,
  { chart, previous, set }: ChartVersion,
): Promise<CheckReport> {
  const loadImage = await imageLoaderOf(directory);
  for (const image of APPLICATIONS[bug.application].images) await loadImage(image);
  const release = { release: 'check', namespace: NAMESPACE, values: [], set };
  return await runCheck(sourceOf(join(directory, 'kubeconfig')), {
    installer: chartInstaller({ ...release, chart }),
    previous: previous === undefined ? undefined : chartInstaller({ ...release, chart: previous }),
    scenarios: [bug.scenario],
    timeoutMs: RECOVERY_MS,
    signal: new AbortController().signal,
    environment: process.env,
    rerunCommand: () => `npm run test:check -- --cluster real --bug ${bug.name}`,
  });
}

/** The cluster stays. Stopping it removes the application, and undoes what a scenario has left. */
function sourceOf(kubeconfigPath: string): ClusterSource {
  const api = new Api(kubeconfigPath);
  const start = async (): Promise<CheckedCluster> => {
    const folder = mkdtempSync(join(tmpdir(), 'ordinal-check-real-'));
    const { client, connection } = openCluster({ kubeconfig: kubeconfigPath });
    async function stop() {
      rmSync(folder, { recursive: true });
      await api.kubectl(['uncordon', '--selector', 'kubernetes.io/hostname']);
      await api.kubectl(['delete', 'namespace', NAMESPACE, '--ignore-not-found']);
    }
    return { client, connection, kubeconfigPath, folder, stop };
  };
  return { start };
}
