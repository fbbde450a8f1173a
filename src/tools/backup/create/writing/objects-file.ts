// Encodes the objects of a backup one by one, because together they may have hundreds of megabytes.
import { createReadStream } from 'node:fs';
import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { bytesMaxOf, OBJECTS_FILE } from '../../format/backup-format.ts';
import { piecesOf, type FileContent } from '../../format/content.ts';
import type { Encryption } from '../../format/encryption.ts';
import { withFixedAddresses } from '../../objects/fixed-addresses.ts';
import { countCopiedText, textLengthOf } from '../../objects/large-texts.ts';
import { withNamedVolume } from '../../objects/plan/own-volume.ts';
import { withoutClusterFields } from '../../objects/stored-objects.ts';

/** Objects with less text than this are encoded once and kept in memory, which is faster. */
const SMALL_LENGTH_MAX = 8 * 2 ** 20;
/** Leaves room for what encryption adds: a header, and 16 bytes for every 64 KiB. */
export const OBJECTS_BYTES_MAX = bytesMaxOf(OBJECTS_FILE) - 2 ** 18;
const SEPARATOR = '---\n';

export const loadYamlWriter = () => import('../../../../core/archive/yaml-writer.ts');

const storedForm = (object: KubernetesObject) =>
  withFixedAddresses(
    withoutClusterFields(isClaim(object) ? withNamedVolume(object) : object),
    object,
  );

export const areObjectsSmall = (objects: readonly KubernetesObject[]) =>
  objects.reduce((sum, object) => sum + textLengthOf(storedForm(object)), 0) < SMALL_LENGTH_MAX;

async function loadEncoder() {
  const { encodeYaml } = await loadYamlWriter();
  return (object: KubernetesObject) => {
    const text = encodeYaml(storedForm(object));
    countCopiedText(text.length);
    return text;
  };
}

const sizes = new WeakMap<KubernetesObject, number>();

/** The bytes that the objects take in the file. Each object is measured only once. */
export async function storedBytesOf(objects: readonly KubernetesObject[]): Promise<number> {
  const encode = await loadEncoder();
  for (const object of objects.filter((candidate) => !sizes.has(candidate)))
    sizes.set(object, Buffer.byteLength(encode(object)));
  return objects.reduce(
    (sum, object) => sum + SEPARATOR.length + sizes.get(object)!,
    -SEPARATOR.length,
  );
}

export async function objectsFile(objects: readonly KubernetesObject[]): Promise<FileContent> {
  const encode = await loadEncoder();
  function* pieces() {
    for (const [index, object] of objects.entries()) {
      if (index > 0) yield Buffer.from(SEPARATOR);
      yield Buffer.from(encode(object));
    }
  }
  if (areObjectsSmall(objects)) return Buffer.concat([...pieces()]);
  return { length: await storedBytesOf(objects), pieces };
}

/**
 * Passes the encrypted content to `use`. No two encryptions give the same bytes, so a large one
 * waits in a temporary file, or in memory if there is no temporary folder.
 */
export async function withEncryptedContent(
  content: FileContent,
  encryption: Encryption,
  use: (encrypted: FileContent) => Promise<void>,
): Promise<void> {
  if (Buffer.isBuffer(content)) return await use(await encryption.encrypt(content));
  const encrypted = await encryption.encryptPieces(piecesOf(content));
  const folder = await mkdtemp(join(tmpdir(), 'ordinal-objects-')).catch(() => undefined);
  if (folder === undefined) {
    const all: Buffer[] = [];
    for await (const piece of encrypted) all.push(Buffer.from(piece));
    return await use({
      length: all.reduce((sum, buffer) => sum + buffer.length, 0),
      pieces: () => all,
    });
  }
  try {
    const path = join(folder, 'objects.age');
    await writeFile(path, encrypted);
    await use({ length: (await stat(path)).size, pieces: () => readPieces(path) });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function* readPieces(path: string): AsyncIterable<Buffer> {
  for await (const piece of createReadStream(path) as AsyncIterable<Buffer>) {
    countCopiedText(piece.length);
    yield piece;
  }
}
