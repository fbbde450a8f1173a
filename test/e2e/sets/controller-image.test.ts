// `ordinal image controller` where this machine's Node.js cannot be used. The image that is built
// from this machine's Node.js runs in install.test.ts.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { OWN_ARCHITECTURE } from '../../../src/cluster/host/image/program-image.ts';
import { VERSION } from '../../../src/core/base/version.ts';
import { runCommand } from '../support/kubectl.ts';
import { describeUnless, ordinalWords } from '../support/server.ts';
import { BASE_IMAGE, noEngine, TestEngine } from '../support/test-engine.ts';

const OTHER = OWN_ARCHITECTURE === 'amd64' ? 'arm64' : 'amd64';
const ON_MACOS = {
  NODE_OPTIONS: `--import=${new URL('../support/play-macos.mjs', import.meta.url).href}`,
};

test.each([
  [['--platform', `linux/${OTHER}`], /library\/node.*cannot reach.*ORD_REGISTRY_UNREACHABLE/],
  [['--in', 'docker'], /is needed to fetch .*node.* docker was not found.*ORD_NO_ENGINE/],
  [['--push'], /names no registry/],
  [['--platform', 'linux/amd64,linux/arm64'], /one platform.*--push/],
  [['--platform', 'windows/amd64'], /linux\/amd64, linux\/arm64/],
  [['--tag', 'Upper:1'], /ORD_IMAGE_NAME/],
  [['--tag', `a@sha256:${'0'.repeat(64)}`], /contains a digest/],
])('`ordinal image controller` refuses the arguments %j with a message', async (args, message) => {
  const command = [...ordinalWords, 'image', 'controller', ...args];
  // Nobody's registry is asked.
  const env = { PATH: '', HTTPS_PROXY: 'http://127.0.0.1:1', https_proxy: 'http://127.0.0.1:1' };
  const { code, stderr } = await runCommand(command, { env });
  expect(stderr).toMatch(message);
  expect(code).toBe(1);
});

describeUnless(noEngine, 'with a container engine', () => {
  const engine = new TestEngine();
  const build = 'ordinal image controller --output image.tar --tag localhost/controller:1';
  beforeAll(() => engine.start());
  afterAll(() => engine.stop());

  test('a build as on macOS produces an image that runs, and leaves no container behind', async () => {
    await engine.sh(`${build} --base-image ${BASE_IMAGE}`, ON_MACOS);
    expect(await engine.sh('podman ps --all --quiet')).toBe('');
    const run = 'podman run --rm --read-only --network none localhost/controller:1 --version';
    expect(await engine.sh(`podman load --input image.tar >&2; ${run}`)).toBe(`${VERSION}\n`);
  });

  test('the image has the architecture of the Node.js in it', async () => {
    // The first 20 bytes of a program for that architecture.
    const header = `\\177ELF${'\\0'.repeat(14)}${OTHER === 'arm64' ? '\\267' : '\\076'}\\0`;
    await engine.sh(`mkdir -p other/bin; printf '${header}' >other/bin/node
      tar -C other -cf other.tar .; podman import --arch ${OTHER} other.tar localhost/other:1`);
    const other = `${build} --platform linux/${OTHER} --base-image`;
    const inspect = "podman image inspect --format '{{.Architecture}}' localhost/controller:1";
    await engine.sh(`${other} localhost/other:1; podman load --input image.tar`);
    expect(await engine.sh(inspect)).toBe(`${OTHER}\n`);

    const wrong = await engine.run(`${other} ${BASE_IMAGE}`);
    expect(wrong.stderr).toMatch(new RegExp(`linux/${OTHER}.*ORD_IMAGE_BUILD`));
    expect(wrong.code).toBe(1);
  });
});
