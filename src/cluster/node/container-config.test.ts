// How the pod spec overrides the image config.
import { expect, test } from 'vitest';
import type { Container } from '../../core/api/generated/types.ts';
import { containerConfig } from './container-config.ts';
import type { NodeImage } from './image/image-service.ts';

const CONFIG = {
  architecture: undefined,
  os: undefined,
  variant: undefined,
  entrypoint: ['/entry'],
  cmd: ['serve'],
  env: [] as string[],
  user: '',
  workingDir: '',
  stopSignal: undefined,
  volumes: [],
  exposedPorts: [],
  labels: {},
  created: undefined,
};

function configOf(image: Partial<typeof CONFIG>, container: Partial<Container> = {}) {
  const found = { lowerDirectories: ['/layer'], id: 'sha256:1', repoDigests: [] };
  return containerConfig({
    pod: { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web-0' } },
    container: { name: 'main', ...container },
    attempt: 0,
    hostname: 'web-0',
    environment: new Map((container.env ?? []).map(({ name, value = '' }) => [name, value])),
    user: { uid: 0, gid: 0, supplementalGroups: [] },
    volumes: new Map(),
    logPath: '/log',
    terminationMessageFile: '/message',
    targetId: undefined,
    oomScoreAdj: 0,
    image: { ...found, config: { ...CONFIG, ...image } } as unknown as NodeImage,
  });
}

test("HOSTNAME is the pod's name, unless the image or the container sets it", async () => {
  const value = (env: string) => [{ name: 'HOSTNAME', value: env }];
  expect((await configOf({})).env).toEqual(value('web-0'));
  const image = { env: ['HOSTNAME=0.0.0.0'] };
  expect((await configOf(image)).env).toEqual(value('0.0.0.0'));
  expect((await configOf(image, { env: value('mine') })).env).toEqual(value('mine'));
});

test("$(HOSTNAME) in args expands to the pod's hostname", async () => {
  expect((await configOf({}, { args: ['--name=$(HOSTNAME)'] })).argv).toEqual([
    '/entry',
    '--name=web-0',
  ]);
});

test('an entry point of one empty string is treated as no entry point', async () => {
  expect((await configOf({ entrypoint: [''] })).argv).toEqual(['serve']);
  expect((await configOf({ entrypoint: [''] }, { args: ['other'] })).argv).toEqual(['other']);
});
