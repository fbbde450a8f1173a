// Small GitOps repositories in a temporary folder, and a chart repository on the loopback address.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { vi, type TestContext } from 'vitest';
import { skipWithout } from '../../../cluster/node/runtime/needs-tools.fixture.ts';
import { lintApplications } from '../lint-applications.ts';
import { createChartFixture } from '../render/charts.fixture.ts';
import { readRepository, renderRepository, type RepositoryOptions } from './read-repository.ts';

/** A list is several documents, and null deletes the file. */
export type Contents = Record<string, string | object | null>;

export const OWN_URL = 'https://git.example.com/shop/cluster.git';

const fileContent = (content: string | object) =>
  typeof content === 'string'
    ? content
    : [content]
        .flat()
        .map((one) => JSON.stringify(one))
        .join('\n---\n');

export function createRepositoryFixture(
  context: TestContext,
  files: Contents,
  needs = ['kustomize'],
) {
  skipWithout(context, ['git', ...needs]);
  const workshop = createChartFixture(context);
  const cwd = join(workshop.root, 'repository');
  vi.stubEnv('XDG_CACHE_HOME', join(workshop.root, 'cache'));
  context.onTestFinished(() => void vi.unstubAllEnvs());
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args], {
      cwd,
      env: workshop.tools.environment,
      encoding: 'utf8',
    });
  const edit = (contents: Contents) => {
    for (const [path, content] of Object.entries(contents)) {
      if (content === null) rmSync(join(cwd, path), { recursive: true });
      else workshop.write(`repository/${path}`, fileContent(content));
    }
  };
  const commit = (contents: Contents = {}) => {
    edit(contents);
    git('add', '--all');
    git('commit', '--quiet', '--allow-empty', '--message=change');
  };
  mkdirSync(cwd);
  git('init', '--quiet', '--initial-branch=main');
  commit(files);
  const read = (options: Partial<RepositoryOptions> = {}) =>
    readRepository({ cwd, ...options }, workshop.tools);
  const lint = async (options: Partial<RepositoryOptions> & { paths?: string[] } = {}) => {
    const { revisions, unread } = await renderRepository(await read(options), {
      paths: options.paths ?? [],
      cwd,
    });
    const { findings, applications = [] } = lintApplications(revisions);
    const found = (wanted: string) =>
      findings
        .filter(({ severity, unchanged }) => severity === wanted && !unchanged)
        .map(({ rule, namespace, object }) => `${rule} ${namespace}/${object.split('/')[1]}`);
    return {
      errors: found('error'),
      warnings: found('warning'),
      examined: applications
        .filter((application) => application.examined)
        .map(({ name }) => name)
        .sort(),
      reasons: applications.flatMap(({ reason }) => reason ?? []),
      unread,
      revisions,
    };
  };
  return { ...workshop, cwd, git, edit, commit, read, lint };
}

export const pvc = (name: string, storage = '5Gi', spec: object = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } }, ...spec },
});

/** Its PVC has the name of the release, and the value `size`. */
export const chartAt = (folder: string, fields: object = {}): Contents => ({
  [`${folder}/Chart.yaml`]: { apiVersion: 'v2', name: 'db', version: '1.0.0', ...fields },
  [`${folder}/values.yaml`]: 'size: 5Gi',
  [`${folder}/templates/pvc.yaml`]: pvc('{{ .Release.Name }}', '{{ .Values.size }}'),
});

export const argo = (name: string, spec: object) => ({
  apiVersion: 'argoproj.io/v1alpha1',
  kind: 'Application',
  metadata: { name, finalizers: ['resources-finalizer.argocd.argoproj.io'] },
  spec: { destination: { namespace: 'shop' }, syncPolicy: { automated: { prune: true } }, ...spec },
});

export const fluxFolder = (name: string, path: string, spec: object = {}) => ({
  apiVersion: 'kustomize.toolkit.fluxcd.io/v1',
  kind: 'Kustomization',
  metadata: { name, namespace: 'flux-system' },
  spec: { path, prune: true, sourceRef: { kind: 'GitRepository', name: 'flux-system' }, ...spec },
});

export const helmRelease = (name: string, spec: object = {}) => ({
  apiVersion: 'helm.toolkit.fluxcd.io/v2',
  kind: 'HelmRelease',
  metadata: { name, namespace: 'shop' },
  spec: {
    chart: {
      spec: { chart: './chart', sourceRef: { kind: 'GitRepository', name: 'flux-system' } },
    },
    ...spec,
  },
});

/** Serves the chart `db` in the version 1.0.0, and `files`. With `login`, only to that user. */
export async function chartServer(
  { root, write, helm }: ReturnType<typeof createChartFixture>,
  context: TestContext,
  { files = {}, login }: { files?: Record<string, string>; login?: string } = {},
) {
  const requests: string[] = [];
  const entries = { db: [{ apiVersion: 'v2', name: 'db', version: '1.0.0', urls: ['db.tgz'] }] };
  const answers = new Map<string, string | Buffer>(Object.entries(files));
  const server = createServer(({ url = '', headers }, response) => {
    requests.push(url);
    const isAllowed = login === undefined || headers.authorization === `Basic ${btoa(login)}`;
    response.statusCode = isAllowed ? (answers.has(url) ? 200 : 404) : 401;
    response.end(isAllowed ? answers.get(url) : '');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const chart = { ...chartAt('served'), 'served/values.schema.json': { $ref: `${url}/schema` } };
  for (const [path, content] of Object.entries(chart)) write(path, fileContent(content));
  await helm('package', join(root, 'served'), '--destination', root);
  answers.set('/db.tgz', readFileSync(join(root, 'db-1.0.0.tgz')));
  answers.set('/index.yaml', JSON.stringify({ apiVersion: 'v1', entries }));
  return { url, requests };
}
