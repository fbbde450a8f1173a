// etcd: one key for each ID. It speaks gRPC, because the JSON gateway is often switched off.
import { once } from 'node:events';
import { connect, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import { expectBytes, wireFields } from '../../../../core/api/meta/protobuf/wire-reader.ts';
import { bytesField, varintField } from '../../../../core/api/meta/protobuf/wire-writer.ts';
import {
  DATA_NAME,
  DEFAULT_WRITES_PER_SECOND,
  Failure,
  hostAndPortOf,
  onClose,
  tlsOptionsOf,
  type Driver,
} from '../driver.ts';

const PAGE_KEYS = 20_000;
/** The size of the prefix of a gRPC message: a compression flag and the length. */
const HEAD_BYTES = 5;
const DENIED = /authentication|permission denied|user name is empty|auth token/;

/** A protobuf message, by field number. */
type Fields = Readonly<Record<number, string | number>>;

const encodeFields = (fields: Fields) =>
  Buffer.concat(
    Object.entries(fields).map(([number, value]) =>
      typeof value === 'number'
        ? varintField(Number(number), value)
        : bytesField(Number(number), Buffer.from(value)),
    ),
  );

const fieldsOf = (message: Buffer | undefined, field: number) =>
  message ? [...wireFields(message, 'response')].filter(({ number }) => number === field) : [];

const bytesOf = (message: Buffer | undefined, field: number) =>
  fieldsOf(message, field).map((value) => expectBytes(value, String(field)));

async function call(session: ClientHttp2Session, headers: IncomingHttpHeaders, fields: Fields) {
  const message = Buffer.concat([Buffer.alloc(HEAD_BYTES), encodeFields(fields)]);
  message.writeUInt32BE(message.length - HEAD_BYTES, 1);
  const grpc = { ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' };
  const stream = session.request({ ...grpc, ...headers });
  const received: IncomingHttpHeaders = {};
  for (const event of ['response', 'trailers'])
    stream.on(event, (more) => Object.assign(received, more));
  const answer = await buffer(stream.end(message));
  if (received['grpc-status'] === '0') return answer.subarray(HEAD_BYTES);
  const text = String(received['grpc-message'] ?? 'the connection was closed');
  if (DENIED.test(text)) throw new Failure('login', text);
  throw new Failure(/no leader|too many requests/.test(text) ? 'refused' : undefined, text);
}

export const driver: Driver = {
  writesPerSecond: DEFAULT_WRITES_PER_SECOND,
  concurrency: 8,
  async connect(target) {
    const session = connect(
      `${target.tls ? 'https' : 'http'}://${hostAndPortOf(target)}`,
      tlsOptionsOf(target),
    );
    onClose(target, () => session.destroy());
    await once(
      session.on('error', () => {}),
      'connect',
    );
    const login: IncomingHttpHeaders = {};
    const ask = (method: string, fields: Fields) =>
      call(session, { ':path': `/etcdserverpb.${method}`, ...login }, fields);
    const { user, password } = target.login;
    if (password !== undefined)
      login['token'] = String(
        bytesOf(await ask('Auth/Authenticate', { 1: user, 2: password }), 2)[0],
      );
    return {
      async role() {
        const status = await ask('Maintenance/Status', {});
        const [own] = fieldsOf(bytesOf(status, 1)[0], 2);
        const [leader] = fieldsOf(status, 4);
        return own && isDeepStrictEqual(own.value, leader?.value) ? 'leader' : 'follower';
      },
      async write(id) {
        await ask('KV/Put', { 1: `${DATA_NAME}/${id}`, 2: String(id) });
      },
      async read(add) {
        for (let from = `${DATA_NAME}/`, hasMore = true; hasMore;) {
          // Field 7 (`serializable`) reads the member's local data, and field 8 (`keys_only`) omits
          // the values.
          const page = await ask('KV/Range', {
            1: from,
            2: `${DATA_NAME}0`,
            3: PAGE_KEYS,
            7: 1,
            8: 1,
          });
          const keys = bytesOf(page, 2).map((pair) => String(bytesOf(pair, 1)[0]));
          for (const key of keys) add(Number(key.slice(DATA_NAME.length + 1)));
          [from, hasMore] = [`${keys.at(-1)}\0`, fieldsOf(page, 3).length > 0];
        }
      },
    };
  },
};
