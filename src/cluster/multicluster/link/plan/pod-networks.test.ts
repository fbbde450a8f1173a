import { expect, test } from 'vitest';
import type { Node, Pod } from '../../../../core/api/generated/types.ts';
import { podRanges, sharedRange } from './pod-networks.ts';

/** The words with a slash are the ranges of nodes, and the others are the addresses of pods. */
function rangesOf(cluster: string): string[] {
  const words = cluster.split(' ');
  const nodes = words
    .filter((word) => word.includes('/'))
    .map((word) => ({ spec: { podCIDRs: [word] } }));
  const pods = words
    .filter((word) => !word.includes('/'))
    .map((ip) => ({ status: { phase: 'Running', podIPs: [{ ip }] } }));
  return podRanges(nodes as Node[], pods as Pod[]);
}

test.for([
  ['10.244.0.0/24 10.244.0.2', '10.244.0.0/23 10.244.1.9', '10.244.0.0/24'],
  ['10.244.0.0/24 10.244.0.2', '10.244.1.0/24 10.244.1.2', undefined],
  ['10.244.0.0/24 192.168.1.5', '10.244.0.0/24 192.168.2.5', undefined],
  ['10.0.1.5 10.0.1.6', '10.0.1.7', undefined],
  ['10.0.1.5 10.0.1.6', '10.0.1.6', '10.0.1.6'],
  ['fd00:1::/64', 'fd00:1::/56 fd00:1::5', 'fd00:1::/64'],
  ['fd00:1::/64', 'fd00:2::/64', undefined],
] as const)(
  'sharedRange() of the pod networks %s and %s returns the overlap %s',
  ([own, other, shared]) => {
    expect(sharedRange(rangesOf(own), rangesOf(other))).toBe(shared);
  },
);
