import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { localShell } from '../../../../core/volume-copy/local-shell.fixture.ts';
import { mountsOtherPart, refuseForeignEntries } from './foreign-entries.ts';

/** The entries that the refusal names. */
async function foreign(mounts: readonly object[], folders: readonly string[], name = 'shared') {
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name } };
  const volumes = [{ name: 'share', persistentVolumeClaim: { claimName: 'shared' } }];
  const path = mkdtempSync(join(tmpdir(), 'ordinal-entries-'));
  for (const folder of folders) mkdirSync(join(path, folder), { recursive: true });
  const volumeMounts = mounts.map((mount) => ({ name: 'share', ...mount }));
  const set = {
    apiVersion: 'apps.ordinal.dev/v1alpha1',
    kind: 'OrdinalSet',
    metadata: { name: 'db' },
    spec: {
      template: { spec: { containers: [{ volumeMounts }], volumes } },
      volumeClaimTemplates: [{ metadata: { name: 'data' } }],
    },
  } as KubernetesObject;
  return await refuseForeignEntries(localShell(), { claim, path, workloads: [set] })
    .catch(({ message }: Error) => /also replace (.*), which/.exec(message)?.[1] ?? message)
    .finally(() => rmSync(path, { recursive: true }));
}

test.for<[object[], string[], string | undefined]>([
  [[{ subPath: 'wiki' }], ['wiki/a', 'photos/b', '.hidden'], '".hidden", "photos"'],
  [[{ subPath: 'wiki' }], ['wiki', 'lost+found', '@eaDir', '.ordinal-restore'], undefined],
  [[{ subPath: './apps/wiki/' }], ['apps/wiki/a', 'apps/photos'], '"apps/photos"'],
  [[{ subPath: 'a' }, { subPath: 'a/b' }, { subPath: 'c' }], ['a/x', 'c'], undefined],
  [[{ subPath: "it's [a]*" }], ["it's [a]*", "it's ab"], `"it's ab"`],
  [[{ subPathExpr: 'logs/pod-$(NAME)' }], ['logs/pod-1', 'photos'], '"photos"'],
  [[{ subPath: 'wiki' }, {}], ['wiki', 'photos'], undefined],
])(
  'with the mounts %j, the directories among %j that no mount uses are reported as %s',
  async ([mounts, folders, named]) => {
    expect(await foreign(mounts, folders)).toBe(named);
  },
);

test("a member's own PVC may have the directory of an earlier version", async () => {
  expect(
    await foreign([{ name: 'data', subPath: 'v15' }], ['v14', 'v15'], 'data-db-0'),
  ).toBeUndefined();
});

test.for([
  ['wiki', 'blog', true],
  ['wiki', '', true],
  ['wiki', 'wiki/uploads', false],
  ['', 'blog', false],
] as const)(
  'if an application mounts the subPath %j, the subPath %j counts as a separate part of the volume: %s',
  ([own, other, expected]) => {
    const podWith = (subPath: string) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: {},
      spec: {
        containers: [{ volumeMounts: [{ name: 'data', subPath }] }],
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'shared' } }],
      },
    });
    const application = { claim: 'shared', workloads: [podWith(own)] };
    expect(mountsOtherPart(podWith(other), application)).toBe(expected);
  },
);
