import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';

/** They switch to a non-root user, which would affect whatever their process runs next. */
const CHANGE_THEIR_PROCESS = [
  'src/node/runtime/sandbox/sandbox-rootless.test.ts',
  'src/node/image/store/unpack-rootless.test.ts',
];

const OWN_PROCESS = [
  ...CHANGE_THEIR_PROCESS,
  // It fakes the timer of the one system clock, which must not run already for another file.
  'src/base/clock.test.ts',
  // It judges the heap, and would count what other files have left there.
  'test/fuzz/fuzz.test.ts',
  // They compare processor times, which would include collecting the garbage of other files.
  'src/api/{core,meta}/bounds.test.ts',
  'src/api/meta/parse-yaml.test.ts',
  'src/api/meta/patch/patch-limits.test.ts',
];

/** They start pods, or create namespaces and devices as pods do. `npm run test:unit` omits them. */
const WITH_PODS = [
  'src/net/*/kernel-*.test.ts',
  'src/node/process-agent.test.ts',
  'src/node/runtime/process/process-runtime.test.ts',
  'src/node/runtime/sandbox/{sandbox-runtime,sandbox-rootless,cut-off,*-namespace}.test.ts',
  'src/node/volume/volume-disks.test.ts',
  'test/*/**',
];

export default defineConfig(({ mode }) => ({
  // A type is called JSON, which an export of that name would hide.
  json: { namedExports: false },
  test: {
    // For what hangs. A busy machine may well take half a minute where others take three seconds.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    // By itself it would give up after a second, which a busy machine needs now and then.
    expect: { poll: { timeout: 20_000 } },
    maxWorkers: 2,
    setupFiles: ['test/seed-properties.ts'],
    // Servers of tests leave the images of whoever runs the tests alone.
    env: { XDG_DATA_HOME: join(tmpdir(), 'ordinal-tests') },
    projects: [
      {
        extends: true,
        test: {
          name: 'all',
          include: ['src/**/*.test.ts', 'test/**/*.test.ts', 'operators/**/*.test.ts'],
          // Those need a JDK, a database or a real cluster, and have commands of their own.
          exclude: [
            ...OWN_PROCESS,
            ...(mode === 'unit' ? WITH_PODS : []),
            'test/cassandra/real.test.ts',
            'test/check/suite.test.ts',
            'test/drivers/conformance.test.ts',
            'test/mongodb/real.test.ts',
            'test/move/real.test.ts',
            'test/real/suite.test.ts',
          ],
          // Files share what their worker has loaded: loading took longer than most tests do.
          isolate: false,
        },
      },
      {
        extends: true,
        test: {
          name: 'own process',
          include: OWN_PROCESS,
          exclude: mode === 'unit' ? WITH_PODS : [],
        },
      },
    ],
  },
}));
