// The proxy subresource of nodes. It serves the supported kubelet endpoints, from the kubelet's
// data and from the store.
import type { Node, Pod } from '../../../../core/api/generated/types.ts';
import { jsonText } from '../../../../core/api/meta/exact-json.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import { parseQuantity, quantityToNumber } from '../../../../core/api/meta/quantity.ts';
import { notFound, statusError } from '../../../../core/api/meta/status-error.ts';
import { nodes, pods } from '../../../../core/api/resources.ts';
import { KUBELET_PORT, type NodeConnection } from '../../../../core/base/node-connection.ts';
import type { ApiResponse } from '../../api-request.ts';
import {
  kubeletMetrics,
  cadvisorMetrics,
  probeMetrics,
  resourceMetrics,
} from '../../kubelet/node-metrics.ts';
import { nodeSummary } from '../../kubelet/node-summary.ts';
import { listObjects, requireObject } from '../../registry/object-store.ts';
import type { HandlerContext, ResourceRequest } from '../handler-context.ts';
import { parseLogOptions } from './log.ts';
import { splitProxyPath, splitProxyName } from './proxy.ts';

const TEXT = 'text/plain; charset=utf-8';
const PROMETHEUS = 'text/plain; version=0.0.4; charset=utf-8';

interface Question {
  readonly context: HandlerContext;
  readonly node: Node;
  readonly agent: NodeConnection;
  readonly query: URLSearchParams;
}

type Answer = (question: Question) => ApiResponse | Promise<ApiResponse>;

const ANSWERS: ReadonlyMap<string, Answer> = new Map<string, Answer>([
  ['/healthz', () => plain('ok')],
  ['/healthz/ping', () => plain('ok')],
  ['/healthz/syncloop', () => plain('ok')],
  [
    '/pods',
    (question) =>
      json({ kind: 'PodList', apiVersion: 'v1', metadata: {}, items: podsOf(question) }),
  ],
  ['/runningpods', (question) => json(runningPods(question))],
  [
    '/stats/summary',
    async (question) => json(await nodeSummary({ ...question, pods: podsOf(question) })),
  ],
  [
    '/metrics',
    async ({ agent, node }) => figures(kubeletMetrics(await agent.usage(), nameOf(node))),
  ],
  ['/metrics/resource', async ({ agent }) => figures(resourceMetrics(await agent.usage()))],
  ['/metrics/cadvisor', async (question) => figures(await containerMetrics(question))],
  ['/metrics/probes', ({ agent }) => figures(probeMetrics(agent.probes()))],
]);

/** Throws 400, 404, 405 and 503. */
export async function handleNodeProxy(
  context: HandlerContext,
  { request, info }: ResourceRequest,
): Promise<ApiResponse> {
  const { name, port } = splitProxyName(info.name);
  const target = { resource: nodes, namespace: '', name };
  const node = requireObject<Node>(context.store, target).object;
  const own = node.status?.daemonEndpoints?.kubeletEndpoint?.Port;
  if (port !== '' && port !== `${KUBELET_PORT}` && port !== `${own}`) {
    throw statusError('ServiceUnavailable', `node "${name}" offers no port but ${KUBELET_PORT}`);
  }
  const agent = context.dialNode(name);
  const { path, query } = splitProxyPath(request);
  const question = { context, node, agent, query };
  const containerLogs = /^\/containerLogs\/([^/]+)\/([^/]+)\/([^/]+)$/.exec(path);
  if (containerLogs) return logs(question, containerLogs.slice(1).map(decodeURIComponent));
  const answer = ANSWERS.get(path.replace(/(?<=.)\/$/, '')) ?? writtenFilesAt(path);
  if (!answer) return plain('404 page not found\n', TEXT, 404);
  if (request.method !== 'GET') return plain('405: Method Not Allowed', TEXT, 405);
  return answer(question);
}

function writtenFilesAt(path: string): Answer | undefined {
  const [, namespace, pod] = /^\/writtenFiles\/([^/]+)\/([^/]+)$/.exec(path) ?? [];
  if (namespace === undefined || pod === undefined) return undefined;
  return async ({ agent, query }) => {
    const isStored = query.get('stored') === 'true';
    const files = await agent.writtenFiles({ namespace, pod, isStored });
    if (files) return json(files);
    return plain(
      'the runtime cannot list the files of this pod (see `ordinal doctor`)\n',
      TEXT,
      501,
    );
  };
}

function plain(body: string, contentType = TEXT, code = 200): ApiResponse {
  return { kind: 'plain', code, contentType, body };
}

const figures = (text: string) => plain(text, PROMETHEUS);

function json(value: object): ApiResponse {
  return plain(jsonText(value), 'application/json');
}

function podsOf({ context, node }: Question): readonly Pod[] {
  const name = node.metadata.name ?? '';
  return listObjects<Pod>(context.store, pods, '').filter(({ spec }) => spec?.nodeName === name);
}

function runningPods(question: Question): object {
  const items = podsOf(question).flatMap(({ metadata, spec, status }) => {
    const running = (status?.containerStatuses ?? []).filter(({ state }) => state?.running);
    const containers = (spec?.containers ?? []).filter(({ name }) =>
      running.some((containerStatus) => containerStatus.name === name),
    );
    const { name, namespace, uid } = metadata;
    const shown = containers.map((container) => ({
      name: container.name,
      image: container.image,
      resources: {},
    }));
    return running.length === 0
      ? []
      : [{ metadata: { name, namespace, uid }, spec: { containers: shown }, status: {} }];
  });
  return { kind: 'PodList', apiVersion: 'v1', metadata: {}, items };
}

async function logs(question: Question, parts: readonly string[]): Promise<ApiResponse> {
  const { context, agent, query } = question;
  const [namespace = '', pod = '', container = ''] = parts;
  const found = podsOf(question).find(
    ({ metadata }) => metadata.namespace === namespace && metadata.name === pod,
  );
  if (!found) throw notFound(pods, pod);
  const options = parseLogOptions(query, { podName: pod, nowMs: context.clock.now() });
  const stream = await agent.containerLogs({ namespace, pod, container }, options);
  return { kind: 'stream', code: 200, contentType: TEXT, stream };
}

async function containerMetrics(question: Question): Promise<string> {
  const { cpu = '0', memory = '0' } = question.node.status?.capacity ?? {};
  const [cores = 0, memoryBytes = 0] = [cpu, memory].map((quantity) =>
    quantityToNumber(parseQuantity(quantity)),
  );
  const usage = await question.agent.usage();
  return cadvisorMetrics(usage, { known: podsOf(question), cores, memoryBytes });
}
