// S3, as MinIO and similar servers provide it: one object for each ID.
import { systemClock } from '../../../../core/base/clock.ts';
import { encodeS3, signS3 } from '../../../backup/storage/s3/s3-signature.ts';
import { DATA_NAME, Failure, type Driver } from '../driver.ts';
import { httpClient, type HttpAnswer } from '../http-client.ts';

const elementOf = (name: string, xml: string) => new RegExp(`<${name}>([^<]*)<`).exec(xml)?.[1];

function failureOf({ status, body }: HttpAnswer): Error {
  const code = elementOf('Code', body);
  const message = `${code ?? `HTTP ${status}`}: ${elementOf('Message', body) ?? body}`;
  if (status === 401 || status === 403) return new Failure('login', message);
  return new Failure(code && status < 500 ? 'refused' : undefined, message);
}

export const driver: Driver = {
  // The rate is low because each object is a file on the server, which the check also flushes and
  // compares.
  writesPerSecond: 25,
  concurrency: 8,
  async connect(target) {
    const client = httpClient(target);
    const { user: accessKeyId, password: secretAccessKey } = target.login;
    let knownRegion = 'us-east-1';
    /** The error `tolerated` counts as success. */
    const send = async (method: string, path: string, tolerated?: string): Promise<HttpAnswer> => {
      // Another request may learn the region while this one is under way.
      const region = knownRegion;
      const body = Buffer.from(path.startsWith('/') ? path : '');
      const request = { method, url: client.urlOf(`/${DATA_NAME}${path}`), headers: {}, body };
      const headers =
        secretAccessKey === undefined
          ? {}
          : await signS3(request, { accessKeyId, secretAccessKey, region }, systemClock.now());
      const answer = await client.send({ ...request, headers });
      if (answer.status === 200 || (tolerated && elementOf('Code', answer.body) === tolerated))
        return answer;
      const expected = elementOf('Region', answer.body);
      if (!expected || expected === region) throw failureOf(answer);
      knownRegion = expected;
      return await send(method, path, tolerated);
    };
    const location = await send('GET', '?location=', 'NoSuchBucket');
    return {
      role: async () => 'peer',
      async prepare() {
        if (location.status !== 200) await send('PUT', '', 'BucketAlreadyOwnedByYou');
      },
      async write(id) {
        await send('PUT', `/${id}`);
      },
      async read(add) {
        for (let query = '?list-type=2'; ;) {
          const { body } = await send('GET', query, 'NoSuchBucket');
          for (const [, id] of body.matchAll(/<Key>(\d+)</g)) add(Number(id));
          const token = elementOf('NextContinuationToken', body);
          if (!token) return;
          query = `?list-type=2&continuation-token=${encodeS3(token)}`;
        }
      },
    };
  },
};
