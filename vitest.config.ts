import { defineConfig } from 'vitest/config';
import { longestFirst } from './test/support/longest-first.ts';
import { skipReporter } from './test/support/skip-reporter.ts';

/** Each needs a process of its own. */
const UNITS_ALONE = [
  // It switches to a non-root user, which would affect whatever its process runs next.
  'src/cluster/node/image/store/unpack-rootless.test.ts',
  // It fakes the timer of the one system clock, which must not run already for another file.
  'src/core/base/clock.test.ts',
  // They replace the system clock, on which timers of other files may still be running.
  'test/simulation/backup/precautions.test.ts',
  'test/sound/table.test.ts',
  // They compare processor times, which would include collecting the garbage of other files.
  'src/core/api/{core,meta}/bounds.test.ts',
  'src/core/api/meta/parse-yaml.test.ts',
  'src/core/api/meta/patch/patch-limits.test.ts',
];

/** They are in test/, and quick enough to run with the unit tests. */
const QUICK = [
  'test/{repository,budget,support}/*.test.ts',
  'test/controllers/{changed-config,operator-guide-edits,stored-data}.test.ts',
];

/** Each needs a process of its own. CI's ordinary run leaves them out. */
const LONG_ALONE = [
  // It switches to a non-root user.
  'src/cluster/node/runtime/sandbox/sandbox-rootless.test.ts',
  // It judges the heap, and would count what other files have left there.
  'test/fuzz/fuzz.test.ts',
];

/** They are slow, and seldom affected by a change. CI's ordinary run leaves them out. */
const NIGHTLY = [
  'src/cluster/node/image/store/{crash,random-layers}.test.ts',
  'src/cluster/node/runtime/sandbox/sandbox-runtime.test.ts',
  'test/applications/others.test.ts',
  'test/ci/interrupted.test.ts',
  'test/databases/mongodb/model.test.ts',
  'test/e2e/api/{bad-input,custom-resources,rbac}.test.ts',
  'test/e2e/clients/{helm,kubectl-{api,create,objects,streams,versions,workloads}}.test.ts',
  'test/e2e/guides/*.test.ts',
  'test/e2e/lifecycle/{again,container,copied-data,one-owner,stopping,sudo,survival,user-files}.test.ts',
  'test/e2e/network/{egress,egress-survival,ingress,link,link-machines,policies,services}.test.ts',
  'test/e2e/nodes/{breakage,image-command,images,monitoring,nodes,pods,process-runtime}.test.ts',
  'test/e2e/package/{examples,operator-new,package}.test.ts',
  'test/e2e/sets/{cassandra,controller-image,controller-push,fencing,install,postgresql,several-clusters}.test.ts',
  'test/e2e/tools/{check,later-fields,learn,move-release,plan-release,ui,ui-access,ui-answers,ui-detours}.test.ts',
  'test/e2e/tools/{restored-password,ui-learn-actions,ui-learn-detours}.test.ts',
  'test/e2e/volumes/{cloud-disks,data-folders,volume-crashes,volumes}.test.ts',
  'test/exhaustive/exhaustive.test.ts',
  'test/fields/{cassandra,mongodb}.test.ts',
  'test/simulation/{apps/apps,divided/random-run,divided/stories,mistakes/mistakes,move/move}.test.ts',
  'test/simulation/backup/{direction,ordinary-year,restored-passwords,restored-rollouts}.test.ts',
  'test/simulation/quorum/{blocked-verification,offline-stories,wrong-planners}.test.ts',
  'test/third-party/kubectl/apply.test.ts',
  'test/third-party/{github/action,helm/predictions,integrations/cluster,integrations/stopped-alerts}.test.ts',
];

/** They start pods, or create namespaces, mounts and devices as pods do. */
const WITH_PODS = [
  'src/cluster/node/image/store/{crash,random-layers}.test.ts',
  'src/cluster/net/*/kernel-*.test.ts',
  'src/cluster/node/process-agent.test.ts',
  'src/cluster/node/runtime/process/process-runtime.test.ts',
  'src/cluster/node/runtime/sandbox/{sandbox-runtime,sandbox-rootless,cut-off,hidden-files,*-namespace}.test.ts',
  'src/cluster/node/volume/volume-disks.test.ts',
  'test/e2e/package/examples.test.ts',
];

/** They need a JDK, a database, a real cluster or minutes, and have commands of their own. */
const OWN_COMMAND = [
  'test/databases/cassandra/{real,restores}.test.ts',
  'test/check/suite.test.ts',
  'test/third-party/drivers/conformance.test.ts',
  'test/databases/mongodb/real.test.ts',
  'test/databases/move/*.test.ts',
  'test/real/suite.test.ts',
  'test/tutorial/postgresql.test.ts',
  'test/wear/wear.test.ts',
];

/** One path through each feature, as its users take it. */
const MAIN_PATHS = [
  'test/e2e/api/envtest.test.ts',
  'test/e2e/lifecycle/checkpoint.test.ts',
  'test/e2e/sets/{ordinalset,statefulset}.test.ts',
  'test/e2e/tools/{lint,main-paths,move,pasted-advice,plan,ui-learn,why}.test.ts',
];

/** Each takes minutes, so it would keep one core busy after all others have ended. */
const LONGEST = [
  'test/applications/others.test.ts',
  'test/applications/quick.test.ts',
  'test/scenarios/quick.test.ts',
  'test/simulation/move/move.test.ts',
  'test/sound/table.test.ts',
];

/** Files share what their worker has loaded: loading took longer than most tests do. */
const project = (name: string, include: string[], exclude: string[] = [], isolate = false) => ({
  extends: true as const,
  test: { name, include, exclude, isolate },
});

/** Node.js runs TypeScript by itself since 22.18, which takes a third less time than Vite does. */
const needsVite = !('typescript' in process.features && process.features.typescript);

export default defineConfig({
  // A type is called JSON, which an export of that name would hide.
  json: { namedExports: false },
  test: {
    // For what hangs. A busy machine may well take half a minute where others take three seconds.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    // By itself it would give up after a second, which a busy machine needs now and then.
    expect: { poll: { timeout: 20_000 } },
    // Tests with pods mostly wait, so three workers suit two cores.
    maxWorkers: 3,
    sequence: { sequencer: longestFirst(LONGEST) },
    experimental: { viteModuleRunner: needsVite, nodeLoader: false },
    reporters: [
      'default',
      ...(process.env['GITHUB_ACTIONS'] === 'true' ? ['github-actions'] : []),
      skipReporter(),
    ],
    globalSetup: ['test/support/run-folder/global-setup.ts'],
    setupFiles: ['test/support/seed-properties.ts'],
    env: {
      // Only the tests of this period wait for it.
      ORDINAL_MIN_READY: '1ms',
    },
    // `npm test` runs `unit*` and `paths`, and `npm run test:all` also `long*`.
    projects: [
      project('unit', ['{src,operators}/**/*.test.ts', ...QUICK], [...UNITS_ALONE, ...WITH_PODS]),
      project('unit alone', UNITS_ALONE, [], true),
      project('paths', MAIN_PATHS),
      project(
        'long',
        ['test/*/**/*.test.ts', ...WITH_PODS],
        [...QUICK, ...UNITS_ALONE, ...MAIN_PATHS, ...LONG_ALONE, ...NIGHTLY, ...OWN_COMMAND],
      ),
      project('long alone', LONG_ALONE, [], true),
      project('long nightly', NIGHTLY),
    ],
  },
});
