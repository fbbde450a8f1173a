// The commands that several rules print.
import type { Command } from '../../lint/plan/finding.ts';

export const reclaimCommand = (volume: string, policy: 'Retain' | 'Delete'): Command => ({
  program: 'kubectl',
  args: [
    'patch',
    `pv/${volume}`,
    '-p',
    JSON.stringify({ spec: { persistentVolumeReclaimPolicy: policy } }),
  ],
});
