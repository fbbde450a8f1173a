// A user whose current context is not the cluster that they work on. A command that lacks their
// --kubeconfig or their --context reaches the decoy, and that fails the test.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect } from 'vitest';
import { parse } from 'yaml';

interface Kubeconfig {
  readonly 'current-context': string;
  readonly clusters: readonly object[];
  readonly contexts: readonly { readonly name: string; readonly context: object }[];
}

export interface Decoy {
  /** The options with which the user chooses the cluster. They are the same for each call. */
  readonly options: readonly string[];
  readonly env: { readonly KUBECONFIG: string };
}

/** `kubeconfig` is the text of one whose current context is the intended cluster. */
export async function withDecoy<T>(
  { kubeconfig, directory }: { readonly kubeconfig: string; readonly directory: string },
  run: (decoy: Decoy) => Promise<T>,
): Promise<T> {
  const requests: string[] = [];
  const decoy = createServer(({ method, url }, response) => {
    requests.push(`${method} ${url}`);
    response.writeHead(403, { connection: 'close' }).end();
  });
  await once(decoy.listen(0, '127.0.0.1'), 'listening');
  const server = `http://127.0.0.1:${(decoy.address() as AddressInfo).port}`;
  const given = parse(kubeconfig) as Kubeconfig;
  const { context } = given.contexts.find(({ name }) => name === given['current-context'])!;
  const toDecoy = { ...context, cluster: 'decoy' };
  const write = (name: string, chosen: object) => {
    const clusters = [...given.clusters, { name: 'decoy', cluster: { server } }];
    const contexts = [
      { name: 'decoy', context: toDecoy },
      { name: 'chosen', context: { ...chosen, namespace: 'default' } },
    ];
    const file = join(directory, name);
    const text = JSON.stringify({ ...given, 'current-context': 'decoy', clusters, contexts });
    writeFileSync(file, text, { mode: 0o600 });
    return file;
  };
  try {
    return await run({
      options: ['--kubeconfig', write('chosen config', context), '--context', 'chosen'],
      env: { KUBECONFIG: write('usual config', toDecoy) },
    });
  } finally {
    decoy.close();
    expect(requests, 'the requests to the current context').toEqual([]);
  }
}
