import { describe, expect, it } from 'vitest';
import { formatTime } from '../../../../core/base/pure/time.ts';
import { buildSet, NOW_MS } from '../../../../statefulset/controller/plan/testing/set-builder.ts';
import { judgeRolloutProgress } from '../../../apply/plan/stuck.ts';
import { explanationText } from '../../explanation-text.ts';
import { writeExplanation, writeStep } from '../../written.ts';
import { describeWaits } from '../events/describe-waits.ts';
import { buildFacts, memberOf, warningAbout, withObservedStatus } from '../facts.fixture.ts';
import { logKey } from '../facts.ts';
import { explainSet } from '../sets/explain-set.ts';

const ago = (seconds: number) => formatTime(NOW_MS - seconds * 1000);
const running = (seconds: number) => ({ state: { running: { startedAt: ago(seconds) } } });
const crashed = { state: { terminated: { exitCode: 1 } }, restartCount: 3 };
const NO_ANSWER = ['Unhealthy', 'Readiness probe failed: no response'];

/** What `why` says about a set of which only web-0 exists. */
function explain(
  status: object,
  { event = NO_ANSWER, log = '', unreadyFor = 600, revision = 'web-new', isOverdue = false } = {},
) {
  const base = withObservedStatus(buildSet());
  const set = { ...base, spec: { ...base.spec!, serviceName: 'peers' } };
  const pod = memberOf(set, 0, {
    state: 'unready',
    revision,
    spec: {
      subdomain: 'peers',
      containers: [
        { name: 'c', image: 'db', volumeMounts: [{ name: 'data', mountPath: '/data' }] },
      ],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-web-0' } }],
    },
    status: {
      conditions: [
        { type: 'ContainersReady', status: 'False', lastTransitionTime: ago(unreadyFor) },
      ],
      containerStatuses: [
        { name: 'c', image: 'db', imageID: '', ready: false, restartCount: 0, ...status },
      ],
    },
  });
  const metadata = { name: 'peers', namespace: pod.metadata.namespace };
  const services = [{ apiVersion: 'v1', kind: 'Service', metadata, spec: { clusterIP: 'None' } }];
  const logs = new Map([[logKey(pod, 'c'), log]]);
  const events = [warningAbout(pod, event[0]!, event[1]!)];
  const derived = explainSet(set, buildFacts({ pods: [pod], services, events, logs, isOverdue }));
  const written = writeExplanation({ ...derived, unread: [] }, writeStep);
  return { derived, written, text: explanationText([written], NOW_MS) };
}

describe('a container in its first minutes', () => {
  it("is starting, with the probe's answer and without advice", () => {
    const { text, derived, written } = explain(running(90));
    expect(text).toMatch(/container c is starting.*no response/);
    expect(text).not.toMatch(/delete|DNS|template/);
    expect([...describeWaits(derived).values()]).toMatchObject([{ isTrouble: false }]);
    const { troubles } = judgeRolloutProgress([written], new Map(), 0);
    expect(judgeRolloutProgress([written], troubles, 90_000).causes).toEqual([]);
  });

  it.each([
    ['they are over', running(130), {}],
    ['a wait has timed out', running(20), { isOverdue: true }],
    ['it has been ready', running(60), { unreadyFor: 10 }],
    ['it has crashed', { ...running(5), restartCount: 1, lastState: crashed.state }, {}],
    ['its template is outdated', running(20), { revision: 'web-old' }],
  ])('gets the full diagnosis if %s', (_, status, more) => {
    const { text } = explain(status, more);
    expect(text).toContain('the readiness probe of container c has not succeeded');
    expect(text).toContain('delete pod');
  });

  it('is blamed on DNS only after a failed look-up of a member', () => {
    const failure = 'could not translate host name "web-1.peers" to address';
    expect(explain(running(5), { log: failure }).text).toContain('publishNotReadyAddresses');
    expect(explain(running(5), { log: 'my peer is web-1.peers' }).text).not.toContain('DNS');
  });
});

it.each(['web-0.peers.other.svc.cluster.local', 'web-0.headless'])(
  'the right name is given for %s',
  (name) => {
    const { text } = explain(crashed, { log: `Failed to resolve hostname '${name}'` });
    expect(text).toMatch(/the pod web-0 has the name web-0\.peers\.\w+\.svc/);
    expect(text).not.toContain('publishNotReadyAddresses');
  },
);

describe('a download', () => {
  it('shows each step of its progress', () => {
    const at = (done: number) =>
      explain(
        { state: { waiting: { reason: 'ContainerCreating' } } },
        { event: ['Pulling', `Pulling image "db:1": ${done} of 91 MB`] },
      );
    expect(at(79).text).toContain('is being pulled: 79 of 91 MB');
    expect([...describeWaits(at(20).derived).keys()]).not.toEqual([
      ...describeWaits(at(79).derived).keys(),
    ]);
  });

  it('that meets a rate limit gets no advice about the template', () => {
    const { text } = explain({
      state: { waiting: { reason: 'ErrImagePull', message: '429 Too Many Requests' } },
    });
    expect(text).toContain('rate limit');
    expect(text).not.toMatch(/template|delete/);
  });
});

describe('a crash', () => {
  it("comes with its node's warning", () => {
    expect(explain(crashed, { event: ['OneUserOnly', 'no subordinate IDs'] }).text).toContain(
      'its node warns: no subordinate IDs',
    );
  });

  it('is blamed on the owner of the files if access under the PVC is denied, and only there', () => {
    const denied = (path: string) =>
      explain(crashed, { log: `mkdir: cannot create directory ‘${path}’: Permission denied` }).text;
    expect(denied('/data/pg')).toMatch(/belong to another user.*fsGroup.*chown/);
    expect(denied('/database')).not.toContain('another user');
  });

  it('on its files points to the recipe for a repair', () => {
    expect(explain(crashed, { log: 'Bad file format' }).text).toContain('docs/troubleshooting.md');
  });
});
