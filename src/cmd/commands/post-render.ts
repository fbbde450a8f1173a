// Declares `ordinal post-render`, which filters standard input to standard output. The
// implementation is in integrations/helm.ts.
import { Command } from 'commander';
import { OrdinalError } from '../../core/base/errors.ts';

/** The input limit, which is far above the 1 MiB (compressed) that Helm can store as a release. */
const INPUT_BYTES_MAX = 32 * 1024 * 1024;

export function postRenderCommand(): Command {
  return new Command('post-render')
    .description('convert StatefulSets to OrdinalSets, as a Helm post-renderer')
    .argument('[name...]', 'names of the StatefulSets to convert (default: all)')
    .addHelpText(
      'after',
      '\nWith Helm 4, install the plugin from `ordinal integration helm DIR`, and pass\n' +
        '`--post-renderer ordinal` to every `helm install` and `helm upgrade`.',
    )
    .action(async (names: string[]) => {
      const { postRender } = await import('../../operator/integrations/helm.ts');
      process.stdout.write(postRender(await readInput(), names), () => process.exit());
    });
}

async function readInput(): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > INPUT_BYTES_MAX) {
      const message = `the manifests are larger than ${INPUT_BYTES_MAX / 2 ** 20} MiB`;
      throw new OrdinalError('ORD_MANIFEST', message);
    }
  }
  const { decodeUserFile } = await import('../../core/user-files/user-file.ts');
  return decodeUserFile(Buffer.concat(chunks), { name: 'the input', code: 'ORD_MANIFEST' });
}
