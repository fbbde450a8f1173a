// Turns the progress of uploads into a few lines, which also suit the log of a CI job.
import { formatBytes } from '../../../core/api/meta/byte-size.ts';
import type { BlobProgress } from '../../node/image/registry/push-image.ts';

const STEP_BYTES = 8 * 1024 * 1024;
const SHORT_DIGEST = 'sha256:'.length + 12;

export function pushProgress(report: (line: string) => void): (progress: BlobProgress) => void {
  let last = '';
  return ({ digest, doneBytes, totalBytes }) => {
    const name = digest.slice(0, SHORT_DIGEST);
    if (doneBytes === undefined) return report(`${name}: already in the registry`);
    const step = `${digest} ${Math.floor(doneBytes / STEP_BYTES)}`;
    if (doneBytes === totalBytes || (step !== last && doneBytes >= STEP_BYTES))
      report(`${name}: sent ${formatBytes(doneBytes)} of ${formatBytes(totalBytes)}`);
    last = step;
  };
}
