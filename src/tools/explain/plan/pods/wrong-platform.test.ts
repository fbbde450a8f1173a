import { expect, it } from 'vitest';
import { SCHEDULE_LABELS } from '../../../../core/api/ordinal/addon-marks.ts';
import { buildSet } from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { buildFacts, memberOf } from '../facts.fixture.ts';
import { explainPod } from './explain-pod.ts';

it.each([
  { waiting: { reason: 'ErrImagePull', message: 'no match for platform in manifest: not found' } },
  { terminated: { exitCode: 255, message: 'exec /usr/bin/node: exec format error' } },
])("the command for another architecture is given for Ordinal's own image: %j", (state) => {
  const status = { name: 'c', image: 'x', imageID: '', ready: false, restartCount: 0, state };
  const pod = memberOf(buildSet(), 0, {
    state: 'unready',
    status: { containerStatuses: [status] },
  });
  const adviceWith = (marks: object) =>
    explainPod({ ...pod, metadata: { ...pod.metadata, ...marks } }, buildFacts())[0]?.opens[0]?.how;
  const command = '--platform linux/amd64,linux/arm64';
  expect(adviceWith({ labels: SCHEDULE_LABELS })).toContain(command);
  expect(adviceWith({ annotations: { 'ordinal.dev/build': '1' } })).toContain(command);
  expect(adviceWith({})).toMatch(/^use an image that is built for the node's platform/);
});
