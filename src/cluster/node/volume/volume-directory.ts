// Volumes without a disk of their own: directories, made when somebody needs them first.
import { chmod, mkdir } from 'node:fs/promises';
import { exists } from '../../../core/base/path-exists.ts';

export async function provideDirectory(path: string, { lostAndFound = false } = {}): Promise<void> {
  if (await exists(path)) return;
  await mkdir(path, { recursive: true });
  await chmod(path, 0o755);
  if (lostAndFound) await mkdir(`${path}/lost+found`, { recursive: true, mode: 0o700 });
}
