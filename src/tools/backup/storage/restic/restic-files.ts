// Lists and reads the files of one snapshot on this machine.
import { posix } from 'node:path';
import type { TarEntryType } from '../../../../core/archive/tar-entry.ts';
import type { ExecOutcome } from '../../../../core/client/exec.ts';
import { toByteString, isWithin } from '../../format/file-paths.ts';
import { RAW_FILE, type ResticSnapshot } from '../../format/restic-snapshot.ts';
import {
  archiveVisitor,
  rawEntry,
  type BackupArchiveEntry,
  type ArchiveVisitOptions,
  type FileSink,
} from '../../format/visit-archive.ts';
import { ListedFiles } from './listed-files.ts';
import { isWorthCopying, withLocalCopy, type ReadableSnapshot } from './local-copy.ts';
import { lineReader, messageOf, type ResticMessage } from './outcome.ts';
import type { LocalRestic, Repositories } from './repositories.ts';

interface Source {
  readonly repositories: Repositories;
  readonly restic: LocalRestic;
  readonly snapshot: ResticSnapshot;
  /** Throws unless restic has succeeded. */
  readonly check: (outcome: ExecOutcome) => Promise<void>;
}

const TYPES: Readonly<Record<string, TarEntryType>> = {
  file: 'file',
  dir: 'directory',
  symlink: 'symlink',
  dev: 'block-device',
  chardev: 'character-device',
};

export async function visitSnapshot(source: Source, visit: ArchiveVisitOptions): Promise<void> {
  const { restic, snapshot, check } = source;
  const { root, begin, needsData } = visit;
  const original: ReadableSnapshot = { restic, id: snapshot.id };
  const dump = async (from: ReadableSnapshot, path: string, onStdout: FileSink['write']) =>
    await check(await from.restic(['dump', '--no-lock', from.id, path], { onStdout }));
  const copy = async (from: ReadableSnapshot, path: string, sink: FileSink | undefined) => {
    if (sink) await dump(from, path, (piece) => sink.write(piece));
    sink?.end();
  };
  if (snapshot.kind === 'raw')
    return await copy(original, `/${RAW_FILE}`, begin(rawEntry(root, snapshot.bytes)));
  const paths = outermost(visit);
  const nodes: ResticMessage[] = [];
  const files = new ListedFiles(begin);
  let filesWithData = 0;
  const onStdout = lineReader((line) => {
    const node = messageOf(line);
    if (node?.['message_type'] !== 'node') return;
    if (!needsData) return void begin(entryOf(node, root));
    files.addListed(entryOf(node, root), line);
    if (node['size']) filesWithData++;
    if (paths.includes(String(node['path']))) nodes.push(node);
  });
  const isWhole = paths.includes('/');
  if (isWhole) begin({ ...rawEntry(root), type: 'directory' });
  await check(
    await restic(['ls', '--no-lock', snapshot.id, '--recursive', ...paths], { onStdout }),
  );
  if (!needsData) return;
  const read = async (from = original) => {
    for (const node of isWhole ? [{ path: '/', type: 'dir' }] : nodes) {
      const entry = entryOf(node, root);
      const path = String(node['path']);
      if (entry.type === 'file') await copy(from, path, files.beginDumped(entry));
      else if (entry.type === 'symlink')
        begin({ ...entry, linkName: await targetOfLink(source, path) });
      else if (entry.type === 'directory') {
        if (!isWhole) begin(entry);
        const reader = archiveVisitor({ ...visit, begin: files.beginDumped });
        await dump(from, path, (piece) => reader.write(piece));
        reader.end();
      }
    }
  };
  await (isWorthCopying(snapshot, filesWithData) ? withLocalCopy(source, read) : read());
}

/** The wanted paths as restic names them, without those that are within another. */
function outermost({ root, paths }: ArchiveVisitOptions): string[] {
  const own = [...new Set(paths.map((path) => (isWithin(root, path) ? root : path)))];
  return own
    .filter((path) => !own.some((other) => other !== path && isWithin(path, other)))
    .map((path) => Buffer.from(path.slice(root.length) || '/', 'latin1').toString());
}

function entryOf(node: ResticMessage, root: string): BackupArchiveEntry {
  const mtime = `${Date.parse(String(node['mtime'])) / 1000}`;
  return {
    root,
    path: root + toByteString(String(node['path'])),
    type: TYPES[String(node['type'])] ?? 'fifo',
    linkName: '',
    bytes: Number(node['size'] ?? 0),
    attributes: { mode: Number(node['mode']) & 0o777, uid: 0, gid: 0, mtime },
  };
}

async function targetOfLink({ restic, snapshot, check }: Source, path: string): Promise<string> {
  const outcome = await restic([
    'cat',
    '--no-lock',
    'tree',
    `${snapshot.id}:${posix.dirname(path)}`,
  ]);
  await check(outcome);
  type Tree = { nodes: { name: string; linktarget?: string }[] };
  const { nodes } = JSON.parse(outcome.stdout.toString()) as Tree;
  return toByteString(nodes.find(({ name }) => name === posix.basename(path))?.linktarget ?? '');
}
