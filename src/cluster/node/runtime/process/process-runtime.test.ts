import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'vitest';
import { runtimeConformance } from '../testing/runtime-conformance.ts';
import { temporaryDirectory, TEST_SERVICES } from '../testing/runtime-test-kit.ts';
import { createProcessRuntime } from './process-runtime.ts';

describe('process runtime', () => {
  runtimeConformance(async () => {
    const dir = temporaryDirectory();
    const stateDir = join(dir, 'runtime');
    return {
      dir,
      stateDir,
      create: () => {
        const dnsFile = join(dir, 'dns');
        return createProcessRuntime({
          ...TEST_SERVICES,
          stateDir,
          podNetwork: '127.244.0.0/16',
          nodeIndex: 0,
          dnsFile,
          hostsFolder: join(dir, 'hosts'),
        });
      },
      close: async () => rmSync(dir, { recursive: true }),
    };
  });
});
