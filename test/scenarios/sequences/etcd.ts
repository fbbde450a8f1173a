// Real etcd in an OrdinalSet with the settings that the guide recommends.
import { setTimeout as lasting } from 'node:timers/promises';
import { pods } from 'ordinalset';
import { expect } from 'vitest';
import { nameOf } from '../../../src/core/api/meta/object.ts';
import { reportedStall } from '../../../src/core/api/ordinal/accepted-spec.ts';
import { hasLeft } from '../../../src/core/api/ordinal/hook-marks.ts';
import { ON_POOL } from '../profiles.ts';
import type { Scenario, Stage } from '../scenario.ts';
import type { TestNamespace } from '../test-namespace.ts';
import { headlessService, sized, withMemory, type SetOptions } from '../test-set.ts';
import { backups, restores, type RestoredDatabase } from './restores.ts';
import { sequenceScenarios } from './sequence.ts';
import { accidents, edits, type Steps } from './steps.ts';
import { Writer } from './writer.ts';

/** The first three members found the cluster, and are never removed. */
const COMMON = String.raw`
peer=http://$HOSTNAME.db:2380
ctl() { etcdctl --endpoints=db-0.db:2379,db-1.db:2379,db-2.db:2379 "$@"; }
id_of() { list=$(ctl member list) && echo "$list" | grep "//$1.db:2380" | cut -d, -f1; }
`;

const SERVE = String.raw`${COMMON}
case $VERSION in broken*) exit 1;; esac
trap 'kill $!; wait; exit' TERM
trap 'exit 1' USR1
register() (
  flock 9
  [ ! -e /data/leaving ] && id=$(id_of $HOSTNAME) || exit 1
  [ -n "$id" ] || ctl member add $HOSTNAME --peer-urls=$peer
) 9>/data/lock
state=new peers="http://db-0.db:2380 http://db-1.db:2380 http://db-2.db:2380"
case $HOSTNAME in db-[012]) ;; *) if [ ! -e /data/etcd/member/wal ]; then
  state=existing
  until register && peers=$(ctl member list | grep -o 'http://[^,]*:2380'); do sleep 2; done
fi;; esac
etcd --name=$HOSTNAME --data-dir=/data/etcd --initial-cluster-state=$state \
  --initial-cluster=$(printf '%s\n' $peers | sed 's|http://\([^.]*\).*|\1=&|' | paste -sd,) \
  --listen-peer-urls=http://0.0.0.0:2380 --initial-advertise-peer-urls=$peer \
  --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://$HOSTNAME.db:2379 \
  --heartbeat-interval=500 --election-timeout=2500 --pre-vote &
wait $!
# A removed etcd exits, but the container has to outlive the hook.
[ -e /data/leaving ] || exit 1
sleep 86400 & wait`;

const LEAVE = String.raw`${COMMON}
flock /data/lock touch /data/leaving
ctl get quorum && id=$(id_of $HOSTNAME) || exit 1
[ -z "$id" ] || ctl member remove $id`;

const HAND_OVER = String.raw`${COMMON}
for other in db-0 db-1 db-2; do
  curl -s localhost:2379/metrics | grep -q '^etcd_server_is_leader 0' && exit
  [ $other != $HOSTNAME ] && etcdctl move-leader $(id_of $other) && exit
done
exit 1`;

const shell = (script: string) => ({ command: ['sh', '-c', script] });

export const ETCD_CONTAINER = {
  image: 'localhost/etcd:1',
  ...shell(SERVE),
  ...withMemory('256Mi'),
  // It succeeds only with a quorum.
  readinessProbe: {
    httpGet: { path: '/health', port: 2379 },
    periodSeconds: 2,
    timeoutSeconds: 3,
  },
};

const SET: SetOptions = {
  spec: {
    minAvailable: 'Majority',
    leader: { selector: { matchLabels: { role: 'leader' } } },
    hooks: { leave: shell(LEAVE), handOver: shell(HAND_OVER) },
    updateStrategy: { rollingUpdate: { onFailure: 'Undo' } },
    persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
    volumeGrowth: { limit: '1Gi' },
  },
  pod: ON_POOL,
  container: ETCD_CONTAINER,
};

const namesOf = (length: number) => Array.from({ length }, (_, ordinal) => `db-${ordinal}`);

const TARGET = {
  driver: 'etcd',
  members: namesOf(5).map((member) => ({ member, host: `${member}.db`, port: 2379 })),
  access: { login: { user: '' }, tls: null },
};

/** Does what a sidecar would, because etcd does not label its own pod. */
async function keepLabellingLeader(namespace: TestNamespace, { agent }: Writer): Promise<void> {
  while (!agent.isClosed) {
    const members = TARGET.members.filter(({ member }) => namespace.pod(member));
    const roles = await agent.call('roles', { ...TARGET, members }).catch(() => ({}));
    for (const [name, role] of Object.entries(roles)) {
      if (namespace.pod(name)?.metadata.labels?.['role'] === role) continue;
      const patch = { type: 'merge', body: { metadata: { labels: { role } } } } as const;
      await namespace.client
        .resource(pods)
        .patch({ namespace: namespace.name, name }, patch)
        .catch(() => {});
    }
    await lasting(2000);
  }
}

async function startEtcd({ db, namespace }: Stage): Promise<RestoredDatabase> {
  let replicas = 4;
  let mebibytes = 300;
  const claims = () => ({ data: sized(`${mebibytes}Mi`) });
  const service = headlessService('db');
  await namespace.apply([
    { ...service, spec: { ...service.spec, publishNotReadyAddresses: true } },
  ]);
  await db.apply({ ...SET, spec: { ...SET.spec, replicas }, claims: claims() });
  await db.running([0, 1, 2, 3]);
  const writer = await Writer.start(namespace, TARGET);
  void keepLabellingLeader(namespace, writer);
  return {
    writer,
    members: () => namesOf(replicas),
    scale: (count) => db.apply({ spec: { replicas: (replicas = count) } }),
    update: (version) =>
      db.apply({ version, container: SET.container!, claims: claims(), spec: { overrides: [] } }),
    growVolumes() {
      mebibytes += 50;
      return db.apply({ claims: claims(), container: SET.container! });
    },
    killContainer: (pod) => namespace.shell(pod, 'kill -USR1 1'),
    isSettled: () => db.reports('Progressing', 'Complete') && db.reports('Ready', 'Ready'),
    async voters() {
      const list = await namespace.shell('db-0', 'etcdctl member list');
      return (list.match(/db-\d(?=\.db:2380)/g) ?? []).toSorted();
    },
    close: () => writer.agent.close(),
  };
}

export const etcdSequences = sequenceScenarios({
  name: 'etcd',
  images: ['etcd'],
  start: startEtcd,
  groups: [edits, accidents],
  scenarios: 5,
  runsInPairs: true,
});

export const etcdRestoreSequences = sequenceScenarios({
  name: 'restore',
  images: ['etcd'],
  start: startEtcd,
  groups: [
    backups,
    edits,
    accidents,
    edits,
    accidents,
    restores,
    accidents,
    backups,
    edits,
    accidents,
  ],
  scenarios: 2,
  runsInPairs: false,
});

const UNQUOTED = { spec: { containers: [{ name: 'main', env: [{ name: 'PORT', value: 2379 }] }] } };
const EMPTIED = {
  spec: {
    containers: [{ name: 'main', volumeMounts: [{ name: 'empty', mountPath: '/data' }] }],
    volumes: [{ name: 'empty', emptyDir: {} }],
  },
};

/** The API server stores each of these. The next update corrects it. */
const MISTAKES: Readonly<Record<string, SetOptions>> = {
  'emptied-volume': { spec: { overrides: [{ ordinals: ['0-4'], template: EMPTIED }] } },
  'unquoted-override': { spec: { overrides: [{ ordinals: ['0-4'], template: UNQUOTED }] } },
  'invalid-port': { container: { ...SET.container, ports: [{ containerPort: 70_000 }] } },
  'privileged-container': {
    container: { ...SET.container, securityContext: { privileged: true } },
  },
};

const mistakes: Steps = Object.fromEntries(
  Object.entries(MISTAKES).map(([name, mistake]) => [name, ({ db }) => db.apply(mistake)]),
);

/**
 * A scale-down during a stall keeps the PVC (OS-114), and etcd refuses the data of a member that
 * has left. After correcting the spec, this user follows the guide for exactly those members.
 */
async function startEtcdWithRemedy(stage: Stage): Promise<RestoredDatabase> {
  const { namespace } = stage;
  const database = await startEtcd(stage);
  const claimUid = (pod: string) => namespace.claim(`data-${pod}`)?.metadata.uid;
  const kept = new Set<string | undefined>();
  namespace.onPodDeleted((pod) => {
    const set = namespace.set('db');
    if (hasLeft(pod) && set && reportedStall(set)) kept.add(claimUid(nameOf(pod)));
  });
  return {
    ...database,
    async isSettled() {
      for (const pod of database.members()) {
        if (!namespace.pod(pod) || !kept.delete(claimUid(pod))) continue;
        process.stdout.write(`${pod} left during a stall, so its user deletes its PVC\n`);
        await namespace.kubectl('delete', `pvc/data-${pod}`, `pod/${pod}`, '--wait=false');
      }
      return database.isSettled();
    },
  };
}

export const etcdMistakeSequences = sequenceScenarios({
  name: 'mistakes',
  images: ['etcd'],
  start: startEtcdWithRemedy,
  groups: [mistakes, accidents, accidents, edits, accidents],
  scenarios: 3,
  runsInPairs: true,
});

export const tenDrainsScenario: Scenario = {
  name: 'ten-drains',
  profiles: ['hardened'],
  runsAlone: true,
  needsRealCluster: true,
  images: ['node', 'etcd'],
  async run(stage) {
    const { cluster, db, namespace } = stage;
    const database = await startEtcd(stage);
    const leader = () =>
      database
        .members()
        .map((name) => namespace.pod(name))
        .find((pod) => pod?.metadata.labels?.['apps.ordinal.dev/protected-leader']);
    try {
      await database.scale(3);
      for (let count = 1; count <= 10; count++) {
        await db.running([0, 1, 2]);
        await namespace.until('the leader is protected', () => leader() !== undefined);
        const node = leader()?.spec?.nodeName ?? '';
        try {
          await cluster.api.kubectl(['drain', node, '--pod-selector=app=db', '--timeout=180s']);
        } finally {
          await cluster.api.kubectl(['uncordon', node]);
        }
        await database.writer.untilWriting(namespace, `after drain ${count}`);
      }
      await db.running([0, 1, 2]);
      expect(await database.writer.expectAllWrites(database.members())).toBeGreaterThan(0);
    } finally {
      database.close();
    }
  },
};
