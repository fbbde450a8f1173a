import { expect, test } from 'vitest';
import { isPinnedToMissingNode } from './lost-volume.ts';

test.each([
  ['kubernetes.io/hostname', true],
  ['topology.topolvm.io/node', true],
  ['openebs.io/nodeid', true],
  ['topology.kubernetes.io/zone', false],
  ['csi.hetzner.cloud/location', false],
  ['node.kubernetes.io/instance-type', false],
])(
  'a volume whose node affinity for the label %s matches no node counts as lost: %s',
  (key, isLost) => {
    const matchExpressions = [{ key, operator: 'In', values: ['a'] }];
    const volume = {
      spec: { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } },
    };
    const nodeWith = (value: string) => [{ metadata: { labels: { [key]: value } } }] as never;
    expect(isPinnedToMissingNode(volume as never, nodeWith('b'))).toBe(isLost);
    expect(isPinnedToMissingNode(volume as never, nodeWith('a'))).toBe(false);
  },
);
