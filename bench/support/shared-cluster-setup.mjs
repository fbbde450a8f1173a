// A real API server with the objects of `ordinal install`, and the controllers that
// shared-cluster.mjs compares on it.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseAllDocuments } from 'yaml';
import { targetOf } from './load-target.mjs';
import { NODE } from './played-cluster.mjs';
import { kubernetesProgram, startApiServer, startLogged, until } from './real-api-server.mjs';

const COMMAND = fileURLToPath(new URL('../../bin/ordinal.js', import.meta.url));
const SYSTEM = 'ordinal-system';
const ORDINAL_SET = { apiVersion: 'apps.ordinal.dev/v1alpha1', kind: 'OrdinalSet' };
const STATEFUL_SET = { apiVersion: 'apps/v1', kind: 'StatefulSet' };

const PEER_ACCOUNT = [
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace: SYSTEM, name: 'peer' } },
  {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: 'peer' },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', namespace: SYSTEM, name: 'peer' }],
  },
];

async function install({ call }) {
  const words = [COMMAND, 'install', '--image', 'none', '--replicas', '0'];
  const manifests = execFileSync(process.execPath, words, { encoding: 'utf8' });
  for (const object of [
    ...parseAllDocuments(manifests).map((one) => one.toJS()),
    ...PEER_ACCOUNT,
  ]) {
    const { apiVersion, kind, metadata } = object;
    const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
    const place = metadata.namespace ? `/namespaces/${metadata.namespace}` : '';
    await call('POST', `${group}${place}/${kind.toLowerCase().replace(/y$/, 'ie')}s`, object);
  }
  const sets = `/apis/${ORDINAL_SET.apiVersion}/ordinalsets`;
  await until('OrdinalSets are served', () => call('GET', sets));
}

/** Both controllers have ServiceAccounts, because flow control exempts an administrator. */
async function kubeconfigOf(api, name) {
  const path = `/api/v1/namespaces/${SYSTEM}/serviceaccounts/${name}/token`;
  const { status } = await api.call('POST', path, { spec: { expirationSeconds: 86_400 } });
  return api.kubeconfigFor(status.token);
}

/** Runs `work` with the controllers of a new cluster. If it fails, the logs are kept. */
export async function withCluster(work) {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-bench-'));
  const nameLogs = () => console.error(`The logs are in ${folder}.`);
  process.on('exit', nameLogs);
  const api = await startApiServer(folder);
  await install(api);
  const target = await targetOf(api.kubeconfig);
  const controller = (name, type, words) => {
    return { name, type, api, target, start: () => startLogged(folder, type.kind, words) };
  };
  const kubeconfig = await kubeconfigOf(api, 'ordinal-controller');
  const ordinalWith = (name, command) =>
    controller(name, ORDINAL_SET, [
      ...NODE,
      command,
      'controller',
      '--kinds=ordinalset',
      '--leader-elect',
      `--leader-elect-resource-namespace=${SYSTEM}`,
      `--kubeconfig=${kubeconfig}`,
    ]);
  const flags = {
    kubeconfig: await kubeconfigOf(api, 'peer'),
    controllers: 'statefulset-controller',
    'leader-elect': false,
    'secure-port': 0,
  };
  const peerWith = (name, more) =>
    controller(
      name,
      STATEFUL_SET,
      kubernetesProgram('kube-controller-manager', { ...flags, ...more }),
    );
  await work({
    ordinal: ordinalWith('Ordinal', COMMAND),
    ordinalOf: (build) => ordinalWith(`Ordinal ${build.name}`, build.command),
    peerWithWorkers: (workers) =>
      peerWith(`Kubernetes with ${workers} workers and no rate limit`, {
        'kube-api-qps': -1,
        'concurrent-statefulset-syncs': workers,
      }),
    limitedPeer: peerWith('Kubernetes with its default rate limit', {}),
  });
  await api.stop();
  process.off('exit', nameLogs);
  rmSync(folder, { recursive: true });
}
