// Finds a command that changes a set or stops a pod without the review of `apply` or a stated
// reason. It looks for every write to the API, because a kind is often known only at run time.
import { expect, test } from 'vitest';
import { sourceFiles } from '../support/source-files.ts';

const COMMANDS =
  /^src\/(cmd|tools|operator\/(install|integrations)|cluster\/faults|statefulset\/(rollout|controller\/adopt))\//;

const WRITE = new RegExp(
  [
    String.raw`\.(patch|deleteCollection)\(`,
    String.raw`(resource\([^)]*\)\s*|\b\w*[aA]pi)\.(delete|update)\(`,
    String.raw`method: '(PATCH|PUT|DELETE)'`,
    String.raw`\b(scaleObject|applyObjects?|deleteObject|programs\.run)\(`,
    String.raw`subresource: 'eviction' \}`,
  ].join('|'),
);

/** For each file that writes: the file in which the review comes first, and its call. */
const REVIEWED: Readonly<Record<string, readonly [file: string, call: string]>> = {
  'src/cmd/apply/apply.ts': ['src/cmd/apply/apply.ts', 'reviewApply('],
  'src/tools/apply/apply-objects.ts': ['src/cmd/apply/apply.ts', 'reviewApply('],
  'src/tools/explain/try-apply.ts': ['src/cmd/apply/apply.ts', 'reviewApply('],
  'src/cmd/objects/delete.ts': ['src/cmd/objects/delete.ts', 'reviewDeletion('],
  'src/cmd/objects/scale.ts': ['src/cmd/objects/scale.ts', 'reviewScaling('],
  'src/statefulset/rollout/rollout.ts': ['src/cmd/rollout/rollout.ts', 'reviewChange('],
  'src/tools/dashboard/topics/action-topics.ts': [
    'src/tools/dashboard/topics/action-topics.ts',
    'await confirmedJob(',
  ],
};

/** The folders and files that need no review, and why. */
const WITH_REASON: Readonly<Record<string, string>> = {
  'src/cluster/faults/': '`break` does the damage that the user names',
  'src/operator/install/': '`uninstall` leaves the sets and their pods as they are',
  'src/statefulset/controller/adopt/': '`adopt` keeps the spec and the running pods',
  'src/tools/backup/':
    'a backup refuses to stop a pod whose PVC is terminating, and a restore stores or retains the data first',
  'src/tools/check/': 'it changes only the application that it has installed',
  'src/tools/dashboard/actions/port-forwards.ts': 'it runs only `kubectl port-forward`',
  'src/tools/dashboard/actions/capture-commands.ts':
    'it runs only `restore --dry-run` and `backup list`',
  'src/tools/dashboard/topics/plan-topic.ts': 'it sends only dry runs',
  'src/tools/expand/': 'it changes only sizes, and recreates a set without its pods and PVCs',
  'src/tools/lesson/': 'it changes only the objects of the lesson',
  'src/tools/move/': 'a move retains all PVCs, and refuses to stop a pod whose PVC is terminating',
  'src/tools/owners/': 'it refuses to suspend a set whose scale-down would delete PVCs',
  'src/tools/reassign/': 'it changes PVCs and volumes, and retains the volume meanwhile',
  'src/tools/stops/': 'it is the gate of backups, restores and moves',
};

const product = sourceFiles().filter(({ path, isTest }) => COMMANDS.test(path) && !isTest);
const writers = product.filter(({ text }) => WRITE.test(text)).map(({ path }) => path);
const textOf = (path: string) => product.find((file) => file.path === path)?.text ?? '';

test.for([
  'await client.resource(pods).delete(name);',
  'await api.patch(name, patch);',
  'await setApi.update(set);',
  "client.transport.request({ method: 'PATCH', path });",
  'await scaleObject(api, name, 0);',
  "api.createSubresource({ ...pod, subresource: 'eviction' }, body);",
])('%s counts as a write', (code) => {
  expect(code).toMatch(WRITE);
});

test('each file of a command that writes to a cluster has a review, or a reason for having none', () => {
  const hasReason = (path: string) => Object.keys(WITH_REASON).some((key) => path.startsWith(key));
  const others = writers.filter((path) => !hasReason(path));
  expect(others.toSorted()).toEqual(Object.keys(REVIEWED).toSorted());
  const isUsed = (folder: string) => writers.some((path) => path.startsWith(folder));
  expect(Object.keys(WITH_REASON).filter((folder) => !isUsed(folder))).toEqual([]);
});

test.for(Object.entries(REVIEWED))('%s writes after a review', ([, [file, call]]) => {
  expect(textOf(file)).toContain(call);
});

test('no other command calls the functions of `rollout` that change a set', () => {
  const changing = /\b(restart|undo|resume),[^;]*from '[./]*statefulset\/rollout\/rollout\.ts'/;
  const callers = product.filter(({ text }) => changing.test(text)).map(({ path }) => path);
  expect(callers).toEqual(['src/cmd/rollout/rollout.ts']);
});
