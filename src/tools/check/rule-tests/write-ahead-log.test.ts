import { expect, test } from 'vitest';
import { groupLayouts } from '../plan/layout.ts';
import { checkedApplicationOf } from '../plan/subject.ts';
import { file, buildHistory, layoutOf, listings, reasonsOf } from './histories.fixture.ts';

function reasonsWith(image: string, path: string) {
  const volumeMounts = [
    { name: 'data', mountPath: '/data' },
    { name: 'fast', mountPath: '/fast' },
  ];
  const spec = {
    containers: [
      { name: 'db', image, env: [{ name: 'ZOO_DATA_LOG_DIR', value: '/fast/txn' }], volumeMounts },
    ],
    volumes: [
      { name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } },
      { name: 'fast', emptyDir: {} },
    ],
  };
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: '1', controller: true },
  ];
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'db-0', ownerReferences }, spec };
  const set = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'db' },
    spec: { template: { spec } },
  };
  const files = [file('/data/snapshot.1'), { ...file(path), storage: 'emptyDir' as const }];
  const layout = layoutOf(groupLayouts(checkedApplicationOf([set, pod]), []));
  return reasonsOf(buildHistory(listings({ files }), { name: 'restart', ...layout }));
}

test.each([
  ['zookeeper:3.9', '/fast/txn/version-2/log.1', ['data-outside-pvc']],
  ['zookeeper:3.9', '/fast/other/state', []],
  ['app:1', '/fast/txn/version-2/log.1', []],
  ['app:1', '/fast/0000000000000000-0000000000000000.wal', ['data-outside-pvc']],
])(
  'for the image %s, the file %s on an emptyDir gives data-outside-pvc only if it is a write-ahead log',
  (image, path, reasons) => {
    expect(reasonsWith(image, path)).toEqual(reasons);
  },
);
