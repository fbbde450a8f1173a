// Volumes in temporary directories, with objects from a table.
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type {
  ConfigMap,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodSpec,
  Secret,
  TokenRequest,
  Volume,
} from '../../../core/api/generated/types.ts';
import { LOCAL_PROVISIONER, PROVISIONED_BY } from '../../../core/api/storage/volume-disk.ts';
import { ManualClock } from '../../../core/base/manual-clock.ts';
import { seededRandom } from '../../../core/base/random.ts';
import type { ObjectReader } from './object-reader.ts';
import { resolveSubPath } from './sub-path.ts';
import { createTokenSource } from './token-source.ts';
import type { VolumeDisks } from './volume-disks.ts';
import { createVolumeManager, type VolumeManager } from './volume-manager.ts';

const isRoot = process.getuid?.() === 0;
const USER = 5432;
const GROUP = isRoot ? 4321 : (process.getgid?.() ?? 0);

let directory: string;
let clock: ManualClock;
let manager: VolumeManager;
let diskCalls: string[];
/** Creates another manager, as after a server restart. */
let create: () => VolumeManager;
let objects: {
  configMap?: Partial<ConfigMap>;
  secret?: Partial<Secret>;
  claim?: Partial<PersistentVolumeClaim>;
  volume?: Partial<PersistentVolume>;
  tokens: number;
};

const named = { metadata: { name: 'x', namespace: 'default', uid: 'claim-uid' } };

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ordinal-volumes-'));
  clock = new ManualClock();
  objects = { tokens: 0 };
  const some = <T>(object: Partial<T> | undefined) =>
    Promise.resolve(object === undefined ? undefined : ({ ...named, ...object } as T));
  const reader: ObjectReader = {
    pod: () => Promise.resolve(undefined),
    configMap: () => some<ConfigMap>(objects.configMap),
    secret: () => some<Secret>(objects.secret),
    claim: () => some<PersistentVolumeClaim>(objects.claim),
    volume: () => some<PersistentVolume>(objects.volume),
    csiDriver: () => Promise.resolve(undefined),
    attachment: () => Promise.resolve(undefined),
    node: async (name) => ({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name, labels: { 'kubernetes.io/hostname': name } },
    }),
    token: async () => {
      const expirationTimestamp = new Date(clock.now() + 3_600_000).toISOString();
      const token = `token-${++objects.tokens}`;
      return { status: { token, expirationTimestamp } } as TokenRequest;
    },
  };
  diskCalls = [];
  const disks: Pick<VolumeDisks, 'attach' | 'recall' | 'release'> = {
    attach: async (path, _format, uid) => diskCalls.push(`attach ${path} ${uid}`) > 0,
    recall: (path, uid) => void diskCalls.push(`recall ${path} ${uid}`),
    release: async (uid) => void diskCalls.push(`release ${uid}`),
  };
  create = () =>
    createVolumeManager({
      nodeName: 'here',
      podsDirectory: join(directory, 'pods'),
      disks: disks as VolumeDisks,
      reader,
      tokens: createTokenSource(reader, clock),
      clock,
      random: seededRandom(1),
      mayChangeOwner: isRoot,
      mayMount: false,
      image: async () => ['/layers/top', '/layers/base'],
    });
  manager = create();
});

afterEach(() => rmSync(directory, { recursive: true, force: true }));

const facts = { podIP: '', hostIP: '10.0.0.1', allocatable: {} };

function podWith(volume: Partial<Volume>, spec: Partial<PodSpec> = {}): Pod {
  const metadata = { name: 'web-0', namespace: 'default', uid: 'u', labels: { app: 'web' } };
  const volumes = [{ name: 'v', ...volume }];
  return { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [], volumes, ...spec } };
}

async function mount(pod: Pod, running = false): Promise<string> {
  const mounted = await manager.mount(pod, facts, { running });
  return mounted.get('v')?.hostPath ?? '';
}

const modeOf = (path: string) => statSync(path).mode & 0o7777;

describe('volumes made of objects', () => {
  test('the keys of a ConfigMap become files with defaultMode, symlinked through ..data', async () => {
    objects.configMap = { data: { colour: 'blue' }, binaryData: { blob: 'AAE=' } };
    const path = await mount(podWith({ configMap: { name: 'x', defaultMode: 0o400 } }));
    expect(readFileSync(join(path, 'colour'), 'utf8')).toBe('blue');
    expect(readFileSync(join(path, 'blob'))).toEqual(Buffer.from([0, 1]));
    expect(modeOf(join(path, 'colour'))).toBe(0o400);
    expect(readlinkSync(join(path, 'colour'))).toBe('..data/colour');
  });

  test('an update switches all files at once and leaves no old version', async () => {
    const pod = podWith({ configMap: { name: 'x' } });
    objects.configMap = { data: { a: '1', b: '1' } };
    const path = await mount(pod);
    const first = readlinkSync(join(path, '..data'));
    await mount(pod, true);
    expect(readlinkSync(join(path, '..data'))).toBe(first);
    objects.configMap = { data: { a: '2', c: '2' } };
    await mount(pod, true);
    expect(readlinkSync(join(path, '..data'))).not.toBe(first);
    expect(readFileSync(join(path, 'a'), 'utf8')).toBe('2');
    expect(readdirSync(path).filter((name) => !name.startsWith('..'))).toEqual(['a', 'c']);
    expect(
      readdirSync(path).filter((name) => name.startsWith('..2') || name.startsWith('..1')),
    ).toHaveLength(1);
  });

  test('items choose keys, paths and modes; a missing key is an error', async () => {
    objects.secret = { data: { key: Buffer.from('s').toString('base64') } };
    const item = { key: 'key', path: 'deep/er/file', mode: 0o440 };
    const path = await mount(podWith({ secret: { secretName: 'x', items: [item] } }));
    expect(readFileSync(join(path, 'deep/er/file'), 'utf8')).toBe('s');
    expect(modeOf(join(path, 'deep/er/file'))).toBe(0o440);
    const items = [{ key: 'no', path: 'f' }];
    await expect(mount(podWith({ secret: { secretName: 'x', items } }))).rejects.toThrow(
      'MountVolume.SetUp failed for volume "v" : secret references non-existent secret key: no',
    );
  });

  test('a missing object is an error unless optional', async () => {
    await expect(mount(podWith({ configMap: { name: 'cm' } }))).rejects.toThrow(
      'MountVolume.SetUp failed for volume "v" : configmap "cm" not found',
    );
    const path = await mount(podWith({ configMap: { name: 'cm', optional: true } }));
    expect(existsSync(path)).toBe(true);
  });

  test('a projected volume combines a token, a ConfigMap and downward API files', async () => {
    objects.configMap = { data: { 'ca.crt': 'CA' } };
    const fieldRef = { fieldPath: 'metadata.namespace' };
    const sources = [
      { serviceAccountToken: { path: 'token', expirationSeconds: 3607 } },
      { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
      { downwardAPI: { items: [{ path: 'namespace', fieldRef }] } },
    ];
    const pod = podWith({ projected: { sources } });
    const path = await mount(pod);
    const read = (name: string) => readFileSync(join(path, name), 'utf8');
    expect([read('token'), read('ca.crt'), read('namespace')]).toEqual([
      'token-1',
      'CA',
      'default',
    ]);
    await mount(pod, true);
    expect(read('token')).toBe('token-1');
    clock.advance(3_000_000);
    await mount(pod, true);
    expect(read('token')).toBe('token-2');
  });

  const asUser = (runAsUser?: number) =>
    runAsUser === undefined ? {} : { securityContext: { runAsUser } };
  test.each([
    { users: [undefined], mode: 0o644 },
    { users: [USER, USER], mode: 0o600, owner: USER },
    { users: [undefined], podUser: USER, mode: 0o600, owner: USER },
    { users: [USER + 1, USER], mode: 0o644 },
    { users: [USER, undefined], mode: 0o644 },
    { users: [USER, undefined], fsGroup: GROUP, mode: 0o640 },
    { users: [USER], fsGroup: GROUP, mode: 0o640, owner: USER },
  ])(
    "the owner and mode of a token file follow the containers' runAsUser and fsGroup: %o",
    async (expected) => {
      objects.configMap = { data: { key: 'value' } };
      const { users, podUser, fsGroup, mode, owner } = expected;
      const containers = users.map((user, index) => ({ name: `c${index}`, ...asUser(user) }));
      const { securityContext } = asUser(podUser);
      const group = fsGroup === undefined ? {} : { fsGroup };
      const spec = { containers, securityContext: { ...securityContext, ...group } };
      const sources = [{ serviceAccountToken: { path: 'token' } }, { configMap: { name: 'x' } }];
      const path = await mount(podWith({ projected: { sources, defaultMode: 0o644 } }, spec));
      expect(modeOf(join(path, 'token'))).toBe(mode);
      const { uid, gid } = statSync(join(path, 'token'));
      const own = statSync(directory);
      expect(uid).toBe(isRoot ? (owner ?? own.uid) : own.uid);
      expect(gid).toBe(fsGroup ?? own.gid);
      expect(modeOf(join(path, 'key'))).toBe(0o644);
      expect(statSync(join(path, 'key')).uid).toBe(own.uid);
    },
  );
});

describe('directories', () => {
  test('an emptyDir is world-writable, survives a refresh and is deleted with its pod', async () => {
    const pod = podWith({ emptyDir: {} });
    const path = await mount(pod);
    expect(modeOf(path)).toBe(0o777);
    writeFileSync(join(path, 'f'), '1');
    await mount(pod, true);
    expect(existsSync(join(path, 'f'))).toBe(true);
    await manager.unmount('u');
    expect(existsSync(path)).toBe(false);
  });

  test('fsGroup owns the volume and the files that are created in it', async () => {
    const securityContext = { fsGroup: GROUP };
    const path = await mount(podWith({ emptyDir: {} }, { securityContext }));
    expect(statSync(path).gid).toBe(GROUP);
    expect(modeOf(path)).toBe(0o2777);
    mkdirSync(join(path, 'sub'));
    if (isRoot) expect(statSync(join(path, 'sub')).gid).toBe(GROUP);
  });

  test.each([
    ['Directory', 'is not a directory'],
    ['File', 'is not a file'],
  ])('a hostPath of type %s fails to mount if the path does not exist', async (type, why) => {
    const path = join(directory, 'absent');
    await expect(mount(podWith({ hostPath: { path, type } }))).rejects.toThrow(
      `hostPath type check failed: ${path} ${why}`,
    );
  });

  test('a hostPath of type DirectoryOrCreate is created, and is kept after the unmount', async () => {
    const path = join(directory, 'host');
    await expect(mount(podWith({ hostPath: { path, type: 'DirectoryOrCreate' } }))).resolves.toBe(
      path,
    );
    await manager.unmount('u');
    expect(existsSync(path)).toBe(true);
  });
});

describe('claims', () => {
  const pod = (more: Partial<PodSpec> = {}) =>
    podWith({ persistentVolumeClaim: { claimName: 'data-web-0' } }, more);
  const bound = { spec: { volumeName: 'pv' }, status: { phase: 'Bound' } };

  test('an unbound or missing claim is waited for, with a clear message', async () => {
    await expect(mount(pod())).rejects.toThrow('persistentvolumeclaim "data-web-0" not found');
    objects.claim = { spec: {}, status: { phase: 'Pending' } };
    await expect(mount(pod())).rejects.toThrow('PVC default/data-web-0 is not bound');
  });

  test('a local volume is created on first use, is kept after the unmount, and gets the fsGroup', async () => {
    const path = join(directory, 'volumes', 'pv');
    objects.claim = bound;
    objects.volume = { spec: { local: { path }, claimRef: { uid: 'claim-uid' } } };
    await expect(mount(pod({ securityContext: { fsGroup: GROUP } }))).resolves.toBe(path);
    expect(statSync(path).gid).toBe(GROUP);
    expect(modeOf(path)).toBe(0o2775);
    writeFileSync(join(path, 'row'), '1', { mode: 0o600 });
    await mount(pod({ securityContext: { fsGroup: GROUP } }));
    expect(modeOf(join(path, 'row'))).toBe(0o660);
    await manager.unmount('u');
    expect(existsSync(join(path, 'row'))).toBe(true);
  });

  test('file modes are not changed by a remount with OnRootMismatch, or by a refresh', async () => {
    const path = join(directory, 'pv');
    objects.claim = bound;
    objects.volume = { spec: { local: { path } } };
    const fsGroupChangePolicy = 'OnRootMismatch';
    const one = pod({ securityContext: { fsGroup: GROUP, fsGroupChangePolicy } });
    await mount(one);
    writeFileSync(join(path, 'row'), '1');
    chmodSync(join(path, 'row'), 0o600);
    await mount(one);
    await mount(pod({ securityContext: { fsGroup: GROUP } }), true);
    expect(modeOf(join(path, 'row'))).toBe(0o600);
  });

  test('a disk is released when its pod is unmounted, even by a volume manager that has restarted', async () => {
    const path = join(directory, 'volume');
    const metadata = { name: 'x', annotations: { [PROVISIONED_BY]: LOCAL_PROVISIONER } };
    objects.claim = bound;
    objects.volume = { metadata, spec: { local: { path, fsType: 'ext4' } } };
    mkdirSync(path);
    await mount(pod());
    expect(diskCalls.splice(0)).toEqual([`attach ${path} u`]);
    await create().unmount('u');
    expect(diskCalls).toEqual([`recall ${path} u`, 'release u']);
  });

  test('a volume with a disk is refused when its annotation was removed', async () => {
    const path = join(directory, 'volume');
    objects.claim = bound;
    objects.volume = { metadata: { name: 'x' }, spec: { local: { path, fsType: 'ext4' } } };
    writeFileSync(`${path}.disk`, '');
    await expect(mount(pod())).rejects.toThrow(`lacks the annotation ${PROVISIONED_BY}`);
  });

  test('a local volume is refused if its node affinity does not match this node', async () => {
    const on = (...values: string[]) => {
      const expression = { key: 'kubernetes.io/hostname', operator: 'In', values };
      const required = { nodeSelectorTerms: [{ matchExpressions: [expression] }] };
      const local = { path: join(directory, 'pv') };
      objects.volume = { spec: { local, nodeAffinity: { required } } };
    };
    objects.claim = bound;
    on('there');
    await expect(mount(pod())).rejects.toThrow('no matching NodeSelectorTerms');
    on('there', 'here');
    await expect(mount(pod())).resolves.toBe(join(directory, 'pv'));
  });

  test('a ReadWriteOncePod PVC is mounted by one pod at a time, even after the node agent restarts', async () => {
    objects.claim = bound;
    const accessModes = ['ReadWriteOncePod'];
    objects.volume = { spec: { accessModes, local: { path: join(directory, 'pv') } } };
    const other = { ...pod(), metadata: { ...pod().metadata, uid: 'other' } };
    await mount(pod());
    await mount(pod());
    await expect(mount(other)).rejects.toThrow('already in use by another pod');
    manager = create();
    await expect(mount(other)).rejects.toThrow('already in use by another pod');
    await manager.unmount('u');
    await expect(mount(other)).resolves.toBe(join(directory, 'pv'));
  });

  test('a volume bound to another claim is refused', async () => {
    objects.claim = bound;
    objects.volume = { spec: { local: { path: directory }, claimRef: { uid: 'other' } } };
    await expect(mount(pod())).rejects.toThrow('bound to a PVC other than');
  });
});

describe('resolveSubPath()', () => {
  test('creates missing directories with the mode of the volume', async () => {
    const root = join(directory, 'v');
    mkdirSync(root);
    chmodSync(root, 0o2770);
    await expect(resolveSubPath(root, 'a/b')).resolves.toBe(join(root, 'a/b'));
    expect(modeOf(join(root, 'a/b'))).toBe(0o2770);
  });

  test('follows symlinks inside the volume, and refuses those that lead outside', async () => {
    const root = join(directory, 'v');
    mkdirSync(join(root, 'real'), { recursive: true });
    symlinkSync('real', join(root, 'link'));
    symlinkSync('/etc', join(root, 'out'));
    await expect(resolveSubPath(root, 'link')).resolves.toBe(join(root, 'real'));
    await expect(resolveSubPath(root, 'out/passwd')).rejects.toThrow('points outside the volume');
    await expect(resolveSubPath(root, '../x')).rejects.toThrow('must not contain');
    await expect(resolveSubPath(root, '/etc')).rejects.toThrow('must be relative');
  });
});
