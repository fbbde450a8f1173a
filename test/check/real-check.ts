// Runs `ordinal check --context` on the real cluster of test/real/cluster.sh.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { loadKubeconfig } from '../../src/core/client/connection/kubeconfig.ts';
import { openCluster } from '../../src/index.ts';
import type { CheckedCluster, ClusterSource } from '../../src/tools/check/checked-cluster.ts';
import { installerOf } from '../../src/tools/check/cluster/installers.ts';
import { judgeHistory } from '../../src/tools/check/plan/judge.ts';
import { runCheck } from '../../src/tools/check/run-check.ts';
import { runCommand } from '../e2e/support/kubectl.ts';
import { Api, oncePerKey, outputOf } from '../scenarios/cluster.ts';
import { APPLICATIONS, type Bug } from './catalog.ts';
import type { ChartVersion } from './chart-version.ts';
import { bugArguments, runCheckCommand, type Report } from './embedded-check.ts';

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
  version: ChartVersion,
): Promise<Report> {
  const loadImage = await imageLoaderOf(directory);
  for (const image of ['node', ...APPLICATIONS[bug.application].images]) await loadImage(image);
  const kubeconfig = join(directory, 'kubeconfig');
  if (bug.scenario === 'drain') return await checkWithNodes(kubeconfig, bug, version);
  // Files are not compared there, so only writes let a scenario pass.
  const args = bugArguments({ ...bug, needsWorkload: true }, version);
  return await runCheckCommand([...args, ...contextArguments(kubeconfig)]);
}

export async function stopAllOnRealCluster(directory: string, manifest: string): Promise<Report> {
  const file = fileURLToPath(new URL(manifest, import.meta.url));
  const args = ['-f', file, '--only=stop-all', '--workload=none'];
  return await runCheckCommand([...args, ...contextArguments(join(directory, 'kubeconfig'))]);
}

function contextArguments(kubeconfig: string): string[] {
  const { context = '' } = loadKubeconfig({ path: kubeconfig });
  return ['--kubeconfig', kubeconfig, '--context', context, `--timeout=${RECOVERY_MS / 1000}s`];
}

/** `--context` never touches a node, so a drain needs the runner itself. */
async function checkWithNodes(kubeconfig: string, bug: Bug, { chart, set }: ChartVersion) {
  const { histories } = await runCheck(sourceOf(kubeconfig), {
    installer: installerOf({
      kind: 'chart',
      chart,
      release: 'check',
      namespace: NAMESPACE,
      values: [],
      set,
    }),
    work: { scenarios: [bug.scenario] },
    workload: { workload: 'none' },
    limits: {},
    timeoutMs: RECOVERY_MS,
    clustersFor: () => 1,
    secrets: new Set(),
    signal: new AbortController().signal,
    environment: process.env,
    makeFolder: tmpdir,
  });
  return { scenarios: histories.map((history) => judgeHistory(history, '')) };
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
