// The limit of the disk space that an install takes.
import { execFileSync } from 'node:child_process';
import { expect } from 'vitest';

const INSTALL_BYTES_MAX = 60e6;

/** It counts whole blocks, as `du` does, and follows links. */
export function expectLightInstall(folder: string): void {
  const kibibytes = Number.parseInt(execFileSync('du', ['-skL', folder], { encoding: 'utf8' }));
  expect(kibibytes * 1024).toBeLessThan(INSTALL_BYTES_MAX);
}
