// Blobs into files: whatever the network does, the file is right in the end or the error says why.
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { assertDefined } from '../../../../core/base/pure/assert.ts';
import { parseImageReference } from '../reference.ts';
import type { RegistryClient } from './client.ts';
import type { ImagePullError } from './pull-error.ts';
import { readRegistriesFile } from './registries-file.ts';
import { FastForwardClock } from './testing/fast-forward-clock.ts';
import {
  addImage,
  digestOf,
  OCI_CONFIG,
  OCI_LAYER,
  sendRegistryError,
  startMockRegistry,
  type MockRegistry,
} from './testing/mock-registry.ts';
import { createTestClient } from './testing/test-client.ts';

/** Several chunks of a connection, each different. */
const content = Buffer.from(Array.from({ length: 300_000 }, (_, index) => (index * index) % 251));

let registry: MockRegistry;
let mirror: MockRegistry;
let folder: string;
let file: string;
let clock: FastForwardClock;
let client: RegistryClient;
let progress: number[];

beforeEach(async () => {
  [registry, mirror] = await Promise.all([startMockRegistry(), startMockRegistry()]);
  folder = await mkdtemp(join(tmpdir(), 'ordinal-download-'));
  file = join(folder, 'blob');
  clock = new FastForwardClock();
  client = createTestClient({ clock });
  progress = [];
  addImage(registry, 'app', { layers: [content], tags: ['1'] });
});
afterEach(async () => {
  await client.close();
  await Promise.all([registry.close(), mirror.close(), rm(folder, { recursive: true })]);
});

const resolve = (name = `${registry.host}/app:1`) => {
  const signal = new AbortController().signal;
  const platform = { os: 'linux', architecture: 'amd64' };
  return client.resolve(parseImageReference(name), { platform, signal });
};
const download = async (signal = new AbortController().signal, image = resolve()) => {
  const found = await image;
  registry.requests.length = 0;
  const onProgress = (bytes: number) => void progress.push(bytes);
  const layer = assertDefined(found.layers[0], 'the layer');
  await client.download(found, layer, { file, signal, onProgress });
  expect((await readFile(file)).equals(content)).toBe(true);
};
const failure = async (promise: Promise<unknown>) =>
  (await promise.then(
    () => undefined,
    (error: unknown) => error,
  )) as ImagePullError;
const ranges = () => registry.requests.map(({ headers }) => headers.range);

type Answer = (response: ServerResponse, start: number) => void;

/** Answers the next requests for the layer with `answers`, in order. */
const answer = (...answers: Answer[]) =>
  registry.behave(({ url, headers }, response) => {
    const next = url.includes(digestOf(content)) ? answers.shift() : undefined;
    next?.(response, startOf(headers.range));
    return next !== undefined;
  });

const startOf = (range = '') => Number(/\d+/.exec(range)?.[0] ?? 0);
const head = (response: ServerResponse, start: number) => {
  const range = `bytes ${start}-${content.length - 1}/${content.length}`;
  const headers = start > 0 ? { 'content-range': range } : {};
  return response.writeHead(start > 0 ? 206 : 200, {
    'content-length': content.length - start,
    ...headers,
  });
};
/** Sends `bytes` bytes, then closes the connection. */
const breakAfter =
  (bytes: number): Answer =>
  (response, start) => {
    head(response, start).write(content.subarray(start, start + bytes));
    response.socket?.end();
  };
const stallAfter =
  (bytes: number): Answer =>
  (response, start) =>
    void head(response, start).write(content.subarray(start, start + bytes));
/** A server without range support. */
const sendAll =
  (bytes = content): Answer =>
  (response) =>
    void response.writeHead(200).end(bytes);
const fail =
  (status: number): Answer =>
  (response) =>
    sendRegistryError(response, status, { message: 'not now' });
const mistakeRange: Answer = (response) =>
  void response.writeHead(206, { 'content-range': 'bytes 7-9/10' }).end('???');

describe('a blob', () => {
  test('is downloaded completely, with progress reports', async () => {
    await download();
    expect(ranges()).toEqual([undefined]);
    expect(progress[0]).toBe(0);
    expect(progress.at(-1)).toBe(content.length);
    expect(progress).toEqual(progress.toSorted((a, b) => a - b));
    expect((await stat(file)).mode & 0o777).toBe(0o600);
  });

  test('resumes where an earlier download stopped', async () => {
    await writeFile(file, content.subarray(0, 100_000));
    await download();
    expect(ranges()).toEqual(['bytes=100000-']);
    expect(progress[0]).toBe(100_000);
  });

  test('that is already on disk is only verified', async () => {
    await writeFile(file, content);
    await download();
    expect(registry.requests).toEqual([]);
  });

  test.each([
    ['damaged part', Buffer.alloc(100_000), ['bytes=100000-', undefined]],
    ['damaged whole', Buffer.alloc(content.length), [undefined]],
    ['file too long', Buffer.alloc(content.length + 1), [undefined]],
  ])('is downloaded again if the existing file is unusable: %s', async (_, part, expected) => {
    await writeFile(file, part);
    await download();
    expect(ranges()).toEqual(expected);
  });

  test('resumes each time the connection breaks', async () => {
    answer(breakAfter(250_000), fail(503), breakAfter(0), breakAfter(20_000));
    await download();
    const starts = ranges().map(startOf);
    expect(starts).toHaveLength(5);
    expect(starts).toEqual(starts.toSorted((a, b) => a - b));
    expect(starts[1]).toBeGreaterThan(0);
  });

  test('resumes after the server stalls', async () => {
    client = createTestClient({ clock, stallMs: 500 });
    answer(stallAfter(150_000));
    await download();
    // A busy machine may cause an extra timeout.
    expect(registry.requests.length).toBeGreaterThan(1);
  });

  test('is downloaded from the start if the server ignores or mishandles the Range header', async () => {
    await writeFile(file, content.subarray(0, 100_000));
    answer(sendAll());
    await download();
    expect(ranges()).toEqual(['bytes=100000-']);
    await writeFile(file, content.subarray(0, 100_000));
    answer(mistakeRange);
    await download();
    expect(ranges()).toEqual(['bytes=100000-', undefined]);
  });

  test('that arrives damaged is fetched again, once', async () => {
    const damaged = Buffer.alloc(content.length);
    answer(sendAll(damaged));
    await download();
    await rm(file);
    answer(sendAll(damaged), sendAll(damaged), sendAll(damaged));
    const error = await failure(download());
    expect(error).toMatchObject({ kind: 'invalid', code: 'ORD_IMAGE_INVALID' });
    expect(error.message).toContain(`${digestOf(content)} arrived damaged twice`);
    expect(registry.requests).toHaveLength(2);
    expect((await stat(file)).size).toBe(0);
  });

  test('is refused if it is longer than its declared size', async () => {
    answer(sendAll(Buffer.concat([content, content])));
    expect((await failure(download())).message).toContain('sent more than the 300000 bytes');
  });

  test('fails when no more data arrives, and keeps the partial file', async () => {
    answer(breakAfter(250_000), ...Array.from({ length: 9 }, () => breakAfter(0)));
    const error = await failure(download());
    expect(error).toMatchObject({ kind: 'failing', code: 'ORD_REGISTRY_FAILING' });
    expect(registry.requests).toHaveLength(5);
    const part = await readFile(file);
    expect(part.length).toBeGreaterThan(0);
    expect(part.equals(content.subarray(0, part.length))).toBe(true);
  });

  test('stops when it is aborted, and keeps the partial file', async () => {
    const abort = new AbortController();
    answer((response, start) => {
      stallAfter(70_000)(response, start);
      void expect
        .poll(() => progress.at(-1))
        .toBe(70_000)
        .then(() => abort.abort(new Error('enough')));
    });
    await expect(download(abort.signal)).rejects.toThrow('enough');
    await download();
    expect(ranges()).toEqual(['bytes=70000-']);
  });

  test('that is missing in the registry is reported as an incomplete image, not as a missing image', async () => {
    answer(fail(404));
    const error = await failure(download());
    expect(error).toMatchObject({ kind: 'invalid', notFound: false });
    expect(error.message).toContain(
      `a part of the image is missing, ${digestOf(content)}: not found`,
    );
  });

  test('fails with ORD_IMAGE_FILE if the file cannot be written', async () => {
    file = '/dev/full';
    const full = await failure(download());
    expect(full).toMatchObject({
      code: 'ORD_IMAGE_FILE',
      message: 'cannot write /dev/full: the disk is full',
    });
    file = join(folder, 'nowhere', 'blob');
    expect(await failure(download())).toMatchObject({ code: 'ORD_IMAGE_FILE' });
  });
});

describe('other places for a blob', () => {
  const file = (host: string) => `mirrors: {"${registry.host}": {endpoint: ["http://${host}"]}}`;

  test('a damaged blob from a mirror is downloaded from the registry instead', async () => {
    const registries = readRegistriesFile(file(mirror.host));
    client = createTestClient({ clock, registries });
    addImage(mirror, 'app', { layers: [content], tags: ['1'] });
    mirror.behave(({ url }, response) => {
      if (!url.includes(digestOf(content))) return false;
      response.end(Buffer.alloc(content.length));
      return true;
    });
    await download();
    expect(registry.requests).toHaveLength(1);
  });

  test('a blob that the mirror lacks is downloaded from the registry', async () => {
    client = createTestClient({ clock, registries: readRegistriesFile(file(mirror.host)) });
    const { manifest } = addImage(mirror, 'app', { layers: [content], tags: ['1'] });
    expect(manifest.size).toBeGreaterThan(0);
    mirror.behave(({ url }, response) => {
      if (!url.includes(digestOf(content))) return false;
      sendRegistryError(response, 404, { message: 'blob unknown' });
      return true;
    });
    await download();
    expect(registry.requests).toHaveLength(1);
  });

  test('the URLs in the manifest are tried after the registry, and are never sent credentials', async () => {
    const config = registry.addBlob('{"os": "linux", "architecture": "amd64"}', OCI_CONFIG);
    const blob = mirror.addBlob(content, OCI_LAYER);
    const urls = ['ftp://x/y', `${mirror.url}/v2/blobs/${blob.digest}`];
    registry.addManifest('app', { config, layers: [{ ...blob, urls }] }, ['2']);
    let asked = 0;
    mirror.behave((_, response) => {
      if (++asked > 1) return false;
      sendRegistryError(
        response,
        401,
        { message: 'who?' },
        { 'www-authenticate': 'Basic realm="x"' },
      );
      return true;
    });
    answer(fail(404), fail(404));
    const signal = new AbortController().signal;
    expect(await failure(download(signal, resolve(`${registry.host}/app:2`)))).toBeDefined();
    await download(signal, resolve(`${registry.host}/app:2`));
    expect(mirror.requests).toHaveLength(2);
    expect(mirror.requests.every(({ headers }) => headers.authorization === undefined)).toBe(true);
  });
});

test('any sequence of download faults ends in success, or in an error of the kind "failing" or "invalid"', async () => {
  const bytes = fc.integer({ min: 0, max: content.length });
  const fault = fc.oneof(
    bytes.map(breakAfter),
    fc.constantFrom(500, 502, 429, 416).map(fail),
    fc.constant(mistakeRange),
    fc.constant(sendAll()),
    bytes.map((length) => sendAll(content.subarray(0, length))),
  );
  const image = resolve();
  const property = fc.asyncProperty(
    fc.array(fault, { maxLength: 7 }),
    bytes,
    async (faults, here) => {
      await writeFile(file, content.subarray(0, here));
      answer(...faults);
      const error = await failure(download(undefined, image));
      if (error !== undefined) expect(['failing', 'invalid']).toContain(error.kind);
    },
  );
  await fc.assert(property, { seed: 17, numRuns: 50 });
});
