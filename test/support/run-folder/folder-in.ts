// For the few tests whose folder cannot be in `tmpdir()`.
import { mkdtempSync } from 'node:fs';
import { basename, join } from 'node:path';

/** Creates a folder that is named after the test run, whose cleanup therefore finds it. */
export function makeFolderIn(place: '/var/tmp' | '/dev/shm'): string {
  return mkdtempSync(join(place, `${basename(process.env['TEST_RUN_FOLDER'] ?? 'ordinal')}-`));
}
