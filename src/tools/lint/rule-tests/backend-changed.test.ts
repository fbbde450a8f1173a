import { expect, test } from 'vitest';
import { linesOf, set } from '../manifests.fixture.ts';

const hcl = (backend: string) => `storage "${backend}" {\n  path = "/data"\n}`;

function vault(value: string, initContainers: object[] = []) {
  const container = { image: 'openbao/openbao:2.4.1', env: [{ name: 'BAO_LOCAL_CONFIG', value }] };
  return [set('vault', { container, pod: { initContainers } })];
}
const found = linesOf('data-left-behind');

test.each([
  [hcl('file'), hcl('raft'), 'error'],
  ['{"storage": {"consul": {}}}', hcl('raft'), 'error'],
  [hcl('file'), `${hcl('file')}\nha_${hcl('raft')}`, ''],
  [hcl('inmem'), hcl('raft'), ''],
  ['', hcl('raft'), ''],
])(
  "changing Vault's storage backend from %j to %j is reported only if data is left behind",
  (from, to, severity) => {
    expect(found({ previous: vault(from), current: vault(to) }).split(':')[0]).toBe(severity);
  },
);

test('a changed backend is only a warning if an init container may migrate the data', () => {
  const current = vault(hcl('raft'), [{ name: 'copy', command: ['bao', 'operator', 'migrate'] }]);
  expect(found({ previous: vault(hcl('file')), current })).toMatch(/^warning: .*copy may migrate/);
});

test.each([
  [hcl('file'), hcl('file').replace('/data', '/vault/file'), 'error'],
  [hcl('raft'), '{"storage": {"raft": {"node_id": "a", "path": "/data/raft"}}}', 'error'],
  [hcl('raft'), 'storage "raft" { retry_join { a = "b" } path = "/data/raft" }', 'error'],
  [hcl('raft'), 'storage "raft" { } audit "socket" { path = "/data/audit" }', ''],
  [hcl('raft'), hcl('raft').replace('/data', '/data/'), ''],
  [hcl('file').replace('/data', '/tmp'), hcl('file'), ''],
])(
  "changing the backend's path from %j to %j is reported only if data is left behind",
  (from, to, severity) => {
    expect(found({ previous: vault(from), current: vault(to) }).split(':')[0]).toBe(severity);
  },
);

test('a changed backend path is only a warning if an init container may move the files', () => {
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  const mover = { name: 'move', command: ['sh', '-c', 'mv /data/core /data/new/'], volumeMounts };
  const current = vault(hcl('file').replace('/data', '/data/new'), [mover]);
  expect(found({ previous: vault(hcl('file')), current })).toMatch(/^warning: .*unless a script/);
});

function vaultOn(volume: object, mountPath = '/data') {
  const env = [{ name: 'VAULT_LOCAL_CONFIG', value: hcl('file') }];
  const container = {
    image: 'hashicorp/vault:1.20',
    env,
    volumeMounts: [{ name: 'v', mountPath }],
  };
  return [set('vault', { container, pod: { volumes: [{ name: 'v', ...volume }] } })];
}

test("all rules treat the storage backend's path as the data directory", () => {
  const [previous, current = []] = ['/srv', '/mnt'].map((path) => vaultOn({ hostPath: { path } }));
  expect(found({ previous, current })).toMatch(
    /^error: .*in \/srv on its node, but will use \/mnt/,
  );
  const beside = vaultOn({ persistentVolumeClaim: { claimName: 'v' } }, '/vault/data');
  expect(linesOf('data-not-on-pvc')({ current: beside })).toContain('keeps its files in /data,');
});
