// Elasticsearch and OpenSearch: one document for each ID, in an index with a copy on each data
// node.
import { DATA_NAME, Failure, type Driver, type ConnectionTarget } from '../driver.ts';
import { httpClient } from '../http-client.ts';

const PAGE_DOCUMENTS = 10_000;
const INDEX = {
  settings: { number_of_shards: 1, auto_expand_replicas: '0-all' },
  mappings: { properties: { id: { type: 'long' } } },
};

interface Answer {
  readonly error?: { readonly type?: string; readonly reason?: string };
  readonly master_node?: string;
  readonly nodes?: Readonly<Record<string, unknown>>;
  readonly hits?: { readonly hits: readonly { readonly sort: readonly [number] }[] };
}

function requester(target: ConnectionTarget) {
  const client = httpClient(target);
  const { user, password } = target.login;
  const authorization = `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
  const headers = {
    'content-type': 'application/json',
    ...(password !== undefined && { authorization }),
  };
  /** `line` is a method and a path. The error `tolerated` counts as success. */
  return async (line: string, content?: object, tolerated?: string): Promise<Answer> => {
    const [method = '', path = ''] = line.split(' ');
    const sent = Buffer.from(content ? JSON.stringify(content) : '');
    const { status, body } = await client.send({
      method,
      url: client.urlOf(path),
      headers,
      body: sent,
    });
    const answer = (body.startsWith('{') ? JSON.parse(body) : {}) as Answer;
    if (status < 300 || (tolerated && answer.error?.type === tolerated)) return answer;
    const message = `HTTP ${status}: ${answer.error?.reason ?? body}`;
    const isBlocked = answer.error?.type === 'cluster_block_exception';
    if (status === 401 || (status === 403 && !isBlocked)) throw new Failure('login', message);
    throw new Failure(isBlocked ? 'refused' : undefined, message);
  };
}

export const driver: Driver = {
  // Each write in flight needs a connection, and a busy JVM cannot finish many handshakes in time.
  writesPerSecond: 50,
  concurrency: 2,
  // Passwords are hashed with bcrypt, which takes seconds in a cold JVM with little CPU.
  firstLoginMsMax: 15_000,
  async connect(target) {
    const send = requester(target);
    const { nodes = {} } = await send('GET /_nodes/_local?filter_path=nodes.*.name');
    return {
      async role() {
        const { master_node: leader = '' } = await send(
          'GET /_cluster/state/master_node?local=true',
        );
        return leader in nodes ? 'leader' : 'follower';
      },
      async prepare() {
        await send(`PUT /${DATA_NAME}`, INDEX, 'resource_already_exists_exception');
      },
      async write(id) {
        await send(`PUT /${DATA_NAME}/_doc/${id}?timeout=2s`, { id });
      },
      async read(add) {
        const missing = 'index_not_found_exception';
        await send(`POST /${DATA_NAME}/_refresh`, undefined, missing);
        const search = `POST /${DATA_NAME}/_search?preference=_local&allow_partial_search_results=false&filter_path=error,hits.hits.sort`;
        for (let last = 0, count = PAGE_DOCUMENTS; count === PAGE_DOCUMENTS;) {
          const query = {
            size: PAGE_DOCUMENTS,
            _source: false,
            sort: ['id'],
            search_after: [last],
          };
          const { hits = [] } = (await send(search, query, missing)).hits ?? {};
          for (const { sort } of hits) add((last = sort[0]));
          count = hits.length;
        }
      },
    };
  },
};
