import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { makeAuthority } from '../../../core/pki/certificate-authority.ts';
import { kubeconfigEntryOwner, type ClusterEntry } from './cluster-entry.ts';
import { addEntry, parseKubeconfig, removeEntry } from './edit-yaml.ts';

const entry: ClusterEntry = {
  name: 'ordinal',
  cluster: { server: 'https://127.0.0.1:6443', 'certificate-authority-data': 'Q0E=' },
  user: { token: 'secret' },
};
const path = 'config';

const add = (text: string, mayBeCurrent = true) =>
  addEntry(parseKubeconfig(text, path), entry, { mayBeCurrent, path });
const remove = (text: string) => removeEntry(parseKubeconfig(text, path), entry.name, { path });

/** As kubectl writes it. */
const KUBECTL = `apiVersion: v1
clusters:
- cluster:
    certificate-authority-data: ${'QUJD'.repeat(60)}
    server: https://prod.example.com
  name: prod
contexts:
- context:
    cluster: prod
    namespace: shop
    user: me
  name: prod
current-context: prod
kind: Config
preferences: {}
users:
- name: me
  user:
    exec:
      apiVersion: client.authentication.k8s.io/v1
      args:
      - get-token
      command: aws
`;

/** As people write it. */
const BY_HAND = `# my clusters

apiVersion: v1
kind: Config
users:   # secret!
    - name: "me"
      user: {token: 'abc'}   # from the portal

    # the old one
    - {name: old, user: {token: def}}
x-my-tool: &anchor {keep: me}
x-other: *anchor
clusters:
contexts: []
current-context: ""
# the end`;

test('adding our kubeconfig entry leaves every other line unchanged', () => {
  const added = add(KUBECTL);
  const lines = added.split('\n');
  const ours = lines.filter((line) => !KUBECTL.split('\n').includes(line));
  expect(KUBECTL.split('\n').filter((line) => !lines.includes(line))).toEqual([]);
  expect(ours.join('\n')).toContain('server: https://127.0.0.1:6443');
  expect(parse(added)).toMatchObject({
    'current-context': 'prod',
    contexts: [{ name: 'prod' }, { name: 'ordinal', context: { cluster: 'ordinal' } }],
  });
  expect(remove(added)).toBe(KUBECTL);
});

test('comments, quotes, anchors and indentation of a hand-written kubeconfig are kept', () => {
  const added = add(BY_HAND);
  const config = parse(added) as Record<string, unknown>;
  expect(config).toMatchObject({
    clusters: [{ name: 'ordinal', cluster: entry.cluster }],
    contexts: [{ name: 'ordinal' }],
    'current-context': 'ordinal',
    'x-other': { keep: 'me' },
  });
  expect(config['users']).toHaveLength(3);
  for (const text of ['# my clusters', "{token: 'abc'}   # from the portal", '# the old one']) {
    expect(added).toContain(text);
  }
  expect(remove(added)).toBe(BY_HAND.replace('clusters:\n', 'clusters: []\n'));
});

test('a kubeconfig with CRLF, in JSON or without a final newline keeps its format', () => {
  const windows = KUBECTL.replaceAll('\n', '\r\n');
  const added = add(windows);
  expect(added.replaceAll('\r\n', '')).not.toContain('\n');
  expect(remove(added)).toBe(windows);
  expect(remove(add(KUBECTL.trimEnd())).trimEnd()).toBe(KUBECTL.trimEnd());
  const json = JSON.stringify(parse(KUBECTL), undefined, 4);
  expect(JSON.parse(add(json))).toEqual(parse(add(KUBECTL)));
  expect(remove(add(json))).toBe(json);
});

test('an existing entry is replaced, and its context keeps its namespace', () => {
  const used = add(KUBECTL).replace('user: ordinal', 'user: ordinal\n    namespace: mine');
  const changed = { ...entry, cluster: { ...entry.cluster, server: 'https://127.0.0.1:7' } };
  const text = addEntry(parseKubeconfig(used, path), changed, { mayBeCurrent: true, path });
  expect(text).toBe(used.replace('127.0.0.1:6443', '127.0.0.1:7'));
  expect(addEntry(parseKubeconfig(text, path), changed, { mayBeCurrent: true, path })).toBe(text);
});

test('current-context is set only if there is none', () => {
  expect(parse(add(KUBECTL))).toMatchObject({ 'current-context': 'prod' });
  const none = KUBECTL.replace('current-context: prod\n', '');
  expect(parse(add(none))).toMatchObject({ 'current-context': 'ordinal' });
  expect(parse(add(none, false))).not.toHaveProperty('current-context');
  expect(parse(remove(add(none)))).toMatchObject({ 'current-context': '' });
});

test.each([
  ['clusters: {a: 1}', 'is not a kubeconfig'],
  ['- a', 'is not a kubeconfig'],
  ['clusters:\n- a: b\n c: d', 'is not valid YAML'],
  ['a: 1\na: 2', 'is not valid YAML'],
  ['a: 1\n---\nb: 2', 'is not valid YAML'],
  ['{clusters: [{name: a, cluster: {}}], users: []}', 'that Ordinal cannot edit safely'],
  ['clusters: [{name: a, cluster: {}}]', 'that Ordinal cannot edit safely'],
])('the kubeconfig %j is not edited, and the error gives the reason', (text, reason) => {
  expect(() => add(text)).toThrow(reason);
  expect(() => add(text)).toThrow(expect.objectContaining({ code: 'ORD_KUBECONFIG' }) as Error);
});

test('adding and removing our entry preserves any other content of the kubeconfig', () => {
  const name = fc.constantFrom('a', 'b', 'true', '1', 'x: y', '# z', 'ö');
  const items = (field: string) =>
    fc.option(
      fc
        .uniqueArray(name, { maxLength: 3 })
        .map((names) =>
          names.map((each) => ({ name: each, [field]: { server: 'https://x', note: 'a\nb' } })),
        ),
    );
  const configs = fc.record(
    {
      clusters: items('cluster'),
      contexts: items('context'),
      users: items('user'),
      'current-context': fc.constantFrom('', 'a', null),
      extensions: fc.constant([{ name: 'e', extension: { deep: [1, { two: 3 }] } }]),
    },
    { requiredKeys: [] },
  );
  const styles = fc.record({
    indentSeq: fc.boolean(),
    indent: fc.constantFrom(2, 4),
    lineWidth: fc.constantFrom(0, 20),
  });
  fc.assert(
    fc.property(configs, styles, (config, style) => {
      const text = stringify(config, style);
      const before = parse(text) as Record<string, unknown>;
      const added = parse(add(text)) as Record<string, unknown[]>;
      for (const list of ['clusters', 'contexts', 'users']) {
        const others = (before[list] ?? []) as unknown[];
        expect(added[list]?.slice(0, others.length)).toEqual(others);
        expect(added[list]).toHaveLength(others.length + 1);
      }
      expect(added['extensions']).toEqual(before['extensions']);
      const after = parse(remove(add(text))) as Record<string, unknown>;
      for (const [key, value] of Object.entries(before)) {
        expect(after[key] ?? []).toEqual(key === 'current-context' ? (value ?? '') : (value ?? []));
      }
    }),
    { seed: 1, numRuns: 100 },
  );
});

describe('the owner of a kubeconfig entry', () => {
  const authority = Buffer.from(makeAuthority(0, 'ordinal-ca').certificate).toString('base64');
  const other = Buffer.from(makeAuthority(0, 'other').certificate).toString('base64');
  const config = (cluster: object) => ({ clusters: [{ name: 'ordinal', cluster }] });
  const server = 'https://127.0.0.1:1';

  test.each([
    ['none', {}],
    ['ours', config(entry.cluster)],
    ['former', config({ server, 'certificate-authority-data': authority })],
    ['foreign', config({ server, 'certificate-authority-data': other })],
    ['foreign', config({ server: 'https://10.0.0.1', 'certificate-authority-data': authority })],
    ['foreign', config({ server, 'certificate-authority': '/etc/ca.crt' })],
    ['foreign', { users: [{ name: 'ordinal', user: {} }] }],
  ])('is recognized as %s', (owner, found) => {
    expect(kubeconfigEntryOwner(found, entry)).toBe(owner);
  });
});
