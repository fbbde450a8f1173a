// Maps a request at a kubelet's port to its required permissions and its API server request.
import { resourcePath } from '../../../core/api/resource-definition.ts';
import { nodes, pods } from '../../../core/api/resources.ts';
import type { ResourceAttributes } from '../authorization/attributes.ts';
import type { RequestLine } from '../request-info.ts';

export interface KubeletRequest {
  /** Alternative permissions, of which the user needs one. A refusal names the last alternative. */
  readonly attributes: readonly ResourceAttributes[];
  readonly path: string;
  readonly query: URLSearchParams;
  /** The target pod, which must be on this node. */
  readonly pod?: { readonly namespace: string; readonly name: string };
}

const VERBS: Readonly<Record<string, string>> = {
  POST: 'create',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
};

/** The node subresources that authorize each first path segment. The default is `proxy`. */
const SUBRESOURCES: ReadonlyMap<string, readonly string[]> = new Map([
  ['metrics', ['metrics']],
  ['stats', ['stats']],
  ['logs', ['log']],
  ['pods', ['pods', 'proxy']],
  ['runningpods', ['pods', 'proxy']],
  ['healthz', ['healthz', 'proxy']],
  ['configz', ['configz', 'proxy']],
]);

/** Maps the kubelet's query parameters for streams to those of the API server. */
const STREAMS = { input: 'stdin', output: 'stdout', error: 'stderr' };

const NAME = '([a-z0-9][a-z0-9.-]*)';
const PROCESS = new RegExp(`^/(exec|attach)/${NAME}/${NAME}/${NAME}$`);
const PORT_FORWARD = new RegExp(`^/portForward/${NAME}/${NAME}$`);

export function kubeletRequest(node: string, { method, path, query }: RequestLine): KubeletRequest {
  const needs = (verb: string, subresources: readonly string[]) =>
    subresources.map((subresource) => {
      return { verb, group: '', resource: 'nodes', subresource, namespace: '', name: node };
    });
  const stream = streamOf(path, query);
  // A WebSocket begins with GET, but read access must not allow running commands.
  if (stream) return { attributes: needs('create', ['proxy']), ...stream };
  const subresources = SUBRESOURCES.get(path.split('/')[1] ?? '') ?? ['proxy'];
  return {
    attributes: needs(VERBS[method] ?? 'get', subresources),
    path: `${resourcePath(nodes, { name: node })}/proxy${path}`,
    query,
  };
}

function streamOf(path: string, asked: URLSearchParams) {
  const process = PROCESS.exec(path);
  const [namespace, name] = process?.slice(2) ?? PORT_FORWARD.exec(path)?.slice(1) ?? [];
  if (namespace === undefined || name === undefined) return undefined;
  const pod = { namespace, name };
  const query = new URLSearchParams(asked);
  if (!process) return { pod, query, path: `${resourcePath(pods, pod)}/portforward` };
  for (const [theirs, ours] of Object.entries(STREAMS)) query.set(ours, asked.get(theirs) ?? '0');
  query.set('container', process[4] ?? '');
  return { pod, query, path: `${resourcePath(pods, pod)}/${process[1]}` };
}
