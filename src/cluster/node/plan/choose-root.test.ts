// What a container is started from, as a table of cases.
import { describe, expect, test } from 'vitest';
import type { Container } from '../../../core/api/generated/types.ts';
import { chooseRootFileSystem, workloadContainerKey, type RootChoiceInput } from './choose-root.ts';
import { imageUser } from './image-user.ts';

const facts = (
  container: Partial<Container>,
  more: Partial<RootChoiceInput> = {},
): RootChoiceInput => ({
  container: { name: 'main', image: 'postgres:17', imagePullPolicy: 'IfNotPresent', ...container },
  noImages: undefined,
  isPresent: false,
  hasRun: false,
  pull: undefined,
  ...more,
});
const command = ['node', '-e', ''];

describe('chooseRootFileSystem()', () => {
  test("image: host always uses the machine's root file system", () => {
    const host = facts({ image: 'host', imagePullPolicy: 'Always' }, { isPresent: true });
    expect(chooseRootFileSystem(host)).toEqual({ from: 'machine', because: undefined });
  });

  test('imagePullPolicy decides between the local image and the registry', () => {
    const from = (policy: string, isPresent: boolean) =>
      chooseRootFileSystem(facts({ imagePullPolicy: policy as 'Always' }, { isPresent })).from;
    expect(from('IfNotPresent', false)).toBe('registry');
    expect(from('IfNotPresent', true)).toBe('image');
    expect(from('Always', true)).toBe('registry');
    expect(from('Never', true)).toBe('image');
    expect(chooseRootFileSystem(facts({ imagePullPolicy: 'Never' }))).toEqual({
      from: 'nowhere',
      reason: 'ErrImageNeverPull',
    });
  });

  test.for([
    ['missing', 'machine'],
    ['unreachable', 'machine'],
    ['failing', 'nowhere'],
    ['name', 'nowhere'],
  ] as const)(
    'for a container with a command and the image pull result %s, the root file system comes from: %s',
    ([pull, from]) => {
      expect(chooseRootFileSystem(facts({ command }, { pull })).from).toBe(from);
      // Without a command there is no host program to fall back to.
      expect(chooseRootFileSystem(facts({}, { pull })).from).toBe('nowhere');
      // A container that has run from an image never falls back.
      expect(chooseRootFileSystem(facts({ command }, { pull, hasRun: true })).from).toBe('nowhere');
    },
  );

  test('if the registry is unreachable, a local image is used even with imagePullPolicy Always', () => {
    const here = facts({ imagePullPolicy: 'Always' }, { isPresent: true, pull: 'unreachable' });
    expect(chooseRootFileSystem(here)).toEqual({ from: 'image' });
    expect(chooseRootFileSystem({ ...here, pull: 'failing' }).from).toBe('nowhere');
  });

  test("a node without image support uses the machine's root file system", () => {
    const because = 'plain processes';
    expect(chooseRootFileSystem(facts({}, { noImages: because }))).toEqual({
      from: 'machine',
      because,
    });
    const asked = chooseRootFileSystem(facts({}, { noImages: 'asked' }));
    expect(asked).toEqual({ from: 'machine', because: undefined });
  });
});

describe('imageUser()', () => {
  const files = {
    passwd: 'root:x:0:0::/root:/bin/sh\npostgres:x:999:998::/var/lib/postgresql:/bin/bash\n',
    group: 'root:x:0:\npostgres:x:998:\nssl-cert:x:101:www,postgres\n',
  };
  test.for([
    ['', { uid: 0, gid: 0, name: undefined }],
    ['postgres', { uid: 999, gid: 998, name: 'postgres' }],
    ['999', { uid: 999, gid: 998, name: undefined }],
    ['1001', { uid: 1001, gid: 0, name: undefined }],
    ['1001:ssl-cert', { uid: 1001, gid: 101, name: undefined }],
    ['postgres:0', { uid: 999, gid: 0, name: 'postgres' }],
  ] as const)("resolves the image's USER %j to a uid and a gid", ([user, expected]) => {
    expect(imageUser(user, files)).toEqual(expected);
  });

  test('throws for a user or a group that the image lacks', () => {
    expect(() => imageUser('app', files)).toThrow('unable to find user app');
    expect(() => imageUser('0:app', files)).toThrow('unable to find group app');
  });
});

test.each([
  ['StatefulSet', 'db', 'db'],
  ['ReplicaSet', 'api-5c7', 'api'],
  ['Job', 'report-29000000', 'report'],
])('a container of the %s %s keeps its key across updates', (kind, name, workload) => {
  const metadata = {
    name: `${name}-x`,
    namespace: 'shop',
    labels: { 'pod-template-hash': '5c7' },
    ownerReferences: [{ apiVersion: '', uid: '', kind, name, controller: true }],
  };
  const key = workloadContainerKey({ apiVersion: 'v1', kind: 'Pod', metadata }, 'main');
  expect(key).toBe(`shop/${workload}/main`);
});

test('a single Job has no key, so that the helpers of nightly backups leave no records', () => {
  const owner = { apiVersion: '', uid: '', kind: 'Job', name: 'helper-x7k2p', controller: true };
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a', ownerReferences: [owner] } };
  expect(workloadContainerKey(pod, 'main')).toBeUndefined();
});
