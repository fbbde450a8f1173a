// `ordinal image controller --push` against a real registry, with TLS and a password. skopeo judges
// the result.
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { defaultDataDirectory } from '../../../src/cluster/host/directory/data-directory.ts';
import { digestOf } from '../../../src/cluster/node/image/digest.ts';
import {
  missingRegistryTools,
  startRegistryServer,
  type RegistryServer,
} from '../../../src/cluster/node/image/registry/testing/registry-server.ts';
import { issueServer, makeAuthority } from '../../../src/core/pki/certificate-authority.ts';
import { describeUnless, ordinal } from '../support/server.ts';

const missing = missingRegistryTools();
const ELF_MACHINES = { amd64: 62, arm64: 183 };

describeUnless(
  missing.length > 0 ? `not installed: ${missing.join(', ')}` : undefined,
  'a push',
  () => {
    let registry: RegistryServer;
    const sh = (script: string) =>
      execFileSync('sh', ['-ec', script], {
        cwd: registry.folder,
        encoding: 'utf8',
        stdio: 'pipe',
      });
    const inspect = (name: string, flags = '') =>
      JSON.parse(
        sh(
          `skopeo ${flags} inspect --cert-dir ca --creds me:geheim docker://${registry.host}/${name}`,
        ),
      );

    const push = (tag: string, more: string[]) => {
      const { folder, host } = registry;
      const auths = { [host]: { username: 'me', password: 'geheim' } };
      writeFileSync(join(folder, 'config.json'), JSON.stringify({ auths }));
      const env = { HOME: folder, DOCKER_CONFIG: folder, XDG_DATA_HOME: folder, PATH: '' };
      const words = ['image', 'controller', '--push', '--tag', `${host}/${tag}`, ...more];
      return ordinal([...words, '--base-image', `${host}/node:1`], { env, timeoutMs: 200_000 });
    };

    /** Its `node` has only the header of a program for each architecture. */
    function pushBaseImage(): void {
      const target = `--dest-cert-dir ca --dest-creds me:geheim`;
      const manifests = Object.entries(ELF_MACHINES).map(([architecture, machine]) => {
        const header = Buffer.concat([
          Buffer.from('\x7fELF'),
          Buffer.alloc(14),
          Buffer.of(machine, 0),
        ]);
        writeFileSync(join(registry.folder, 'node'), header);
        return JSON.parse(
          sh(`[ -d base ] || umoci init --layout base
        umoci new --image base:${architecture}
        umoci config --image base:${architecture} --architecture ${architecture}
        umoci insert --rootless --image base:${architecture} node /usr/local/bin/node
        cat base/index.json`),
        )
          .manifests.map((manifest: object) => ({
            ...manifest,
            platform: { os: 'linux', architecture },
          }))
          .at(-1);
      });
      const mediaType = 'application/vnd.oci.image.index.v1+json';
      const index = JSON.stringify({ schemaVersion: 2, mediaType, manifests });
      const digest = digestOf(index);
      writeFileSync(join(registry.folder, 'base/blobs', digest.replace(':', '/')), index);
      const top = { schemaVersion: 2, manifests: [{ mediaType, digest, size: index.length }] };
      writeFileSync(join(registry.folder, 'base/index.json'), JSON.stringify(top));
      sh(`skopeo --insecure-policy copy --all ${target} oci:base docker://${registry.host}/node:1`);
    }

    beforeAll(async () => {
      const nowMs = Date.now();
      const authority = makeAuthority(nowMs, 'Test CA');
      const { certificate: cert, key } = issueServer(authority, { names: ['127.0.0.1'], nowMs });
      registry = await startRegistryServer({ tls: { cert, key }, isPrivate: true });
      const { folder, host } = registry;
      const dataDir = defaultDataDirectory({ XDG_DATA_HOME: folder });
      for (const path of [join(folder, 'ca'), dataDir]) mkdirSync(path, { recursive: true });
      writeFileSync(join(folder, 'ca/ca.crt'), authority.certificate);
      const configs = { [host]: { tls: { ca_file: join(folder, 'ca/ca.crt') } } };
      writeFileSync(join(dataDir, 'registries.yaml'), JSON.stringify({ configs }));
      pushBaseImage();
    });
    afterAll(() => registry?.stop());

    test('of two platforms gives one index, can be repeated, and does not replace its tag', async () => {
      const both = ['--platform', 'linux/amd64,linux/arm64'];
      const first = await push('ordinal:1', both);
      expect(first.code, first.stderr).toBe(0);
      for (const architecture of Object.keys(ELF_MACHINES)) {
        const flag = `--override-arch ${architecture}`;
        const { Architecture, Digest, Layers } = inspect('ordinal:1', flag);
        expect(Architecture).toBe(architecture);
        expect(first.stdout).toContain(Digest);
        expect(Layers.slice(0, -1)).toEqual(inspect('node:1', flag).Layers);
      }
      sh(
        `skopeo --insecure-policy copy --all --src-cert-dir ca --src-creds me:geheim docker://${registry.host}/ordinal:1 oci:pulled`,
      );

      const again = await push('ordinal:1', both);
      expect(again.stdout).toBe(first.stdout);
      expect(again.stderr).not.toContain(': sent ');
      const other = await push('ordinal:1', ['--platform', 'linux/arm64']);
      expect(other).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('already has another image'),
      });
      expect(first.stdout).toContain(inspect('ordinal:1').Digest);
    });
  },
);
