// What each experiment does, and how its statements are checked. The types ensure that every
// statement in steps.ts has a verdict here.
import { nameOf, uidOf } from '../../core/api/meta/object.ts';
import { isReady } from '../../core/workload/plan/pod-state.ts';
import type { ExperimentOperations } from './experiment-operations.ts';
import type { ManifestName } from './manifests.ts';
import type { Verdicts } from './steps.ts';

export interface ExperimentScript<V = Readonly<Record<string, boolean>>> {
  /** The only manifest of the lesson that is running when the experiment begins. */
  readonly needs?: ManifestName;
  perform(bench: ExperimentOperations): Promise<V>;
}

const MEMBERS = ['db-0', 'db-1', 'db-2'];
const CLAIMS = MEMBERS.map((member) => `data-${member}`);
const isSame = (left: readonly string[], right: readonly string[]) => left.join() === right.join();

/** Writes a note in the one pod of a Deployment, and reads it in its successor. */
async function replaceOnlyPod(bench: ExperimentOperations, app: 'shop' | 'notes') {
  await bench.apply(`${app}.yaml`);
  const [before] = await bench.rollout(`deployment/${app}`);
  await bench.write(`deployment/${app}`, 'hello');
  await bench.deletePodsOf(app);
  const [after] = await bench.rollout(`deployment/${app}`);
  const isOther = before !== undefined && after !== undefined && nameOf(before) !== nameOf(after);
  return { isOther, note: await bench.read(`deployment/${app}`) };
}

async function replaceMember(bench: ExperimentOperations, name: string) {
  const before = await bench.pod(name);
  await bench.deletePod(name);
  await bench.rollout('statefulset/db');
  return { before, after: await bench.pod(name) };
}

async function scaleSet(bench: ExperimentOperations, replicas: number): Promise<void> {
  await bench.scale('statefulset/db', replicas);
  await bench.rollout('statefulset/db');
}

export const EXPERIMENT_SCRIPTS: {
  readonly [Id in keyof Verdicts]: ExperimentScript<Verdicts[Id]>;
} = {
  'pods-come-and-go': {
    async perform(bench) {
      const { isOther, note } = await replaceOnlyPod(bench, 'shop');
      return { replaced: isOther, forgotten: note === undefined };
    },
  },
  'claims-stay': {
    async perform(bench) {
      const { isOther, note } = await replaceOnlyPod(bench, 'notes');
      return { kept: isOther && note === 'hello' };
    },
  },
  'deployment-for-database': {
    needs: 'notes.yaml',
    async perform(bench) {
      await bench.scale('deployment/notes', 2);
      const [first = '', second = ''] = (await bench.rollout('deployment/notes')).map(nameOf);
      const claims = await bench.showClaims('notes');
      await bench.write(first, first);
      await bench.write(second, second);
      return {
        oneClaim: second !== '' && claims.length === 1,
        overwritten: (await bench.read(first)) === second,
      };
    },
  },
  'names-stay': {
    async perform(bench) {
      await bench.apply('db.yaml');
      await bench.rollout('statefulset/db');
      const { before, after } = await replaceMember(bench, 'db-1');
      await bench.showPods('db');
      return {
        sameName: uidOf(before) !== uidOf(after),
        found: await bench.finds('db-0', 'db-1.db', after.status?.podIP ?? ''),
      };
    },
  },
  'volume-each': {
    needs: 'db.yaml',
    async perform(bench) {
      await bench.write('db-0', 'hello');
      const own = await bench.read('db-0');
      const other = await bench.read('db-1');
      const claims = await bench.showClaims('db');
      const volumes = new Set(claims.map(({ spec }) => spec?.volumeName));
      return {
        threeClaims: isSame(claims.map(nameOf), CLAIMS) && volumes.size === CLAIMS.length,
        apart: own === 'hello' && other === undefined,
      };
    },
  },
  'volume-waits': {
    needs: 'db.yaml',
    async perform(bench) {
      await bench.write('db-2', 'back soon');
      await scaleSet(bench, 2);
      const claims = await bench.showClaims('db');
      await scaleSet(bench, 3);
      return {
        claimStays: isSame(claims.map(nameOf), CLAIMS),
        kept: (await bench.read('db-2')) === 'back soon',
      };
    },
  },
  'in-order': {
    needs: 'db.yaml',
    async perform(bench) {
      await scaleSet(bench, 0);
      const stops = bench.sequence('Stopping', 'Gone');
      await scaleSet(bench, 3);
      return {
        down: isSame(
          stops,
          MEMBERS.toReversed().flatMap((name) => [`${name} Stopping`, `${name} Gone`]),
        ),
        up: isSame(
          bench.sequence('Made', 'Ready'),
          MEMBERS.flatMap((name) => [`${name} Made`, `${name} Ready`]),
        ),
      };
    },
  },
  'one-by-one': {
    needs: 'db.yaml',
    async perform(bench) {
      await bench.setNewVersion('db');
      await bench.rollout('statefulset/db');
      const expected = MEMBERS.toReversed().flatMap((name) => [
        `${name} Stopping`,
        `${name} Ready`,
      ]);
      return { order: isSame(bench.sequence('Stopping', 'Ready'), expected) };
    },
  },
  'all-at-once': {
    async perform(bench) {
      await bench.apply('peers.yaml');
      await bench.untilProbeFails('peers-0');
      const alone = await bench.showPods('peers');
      await bench.showWhy('peers');
      return { stuck: isSame(alone.map(nameOf), ['peers-0']) && !alone.some(isReady) };
    },
  },
  'in-parallel': {
    async perform(bench) {
      await bench.apply('peers-parallel.yaml');
      const all = await bench.rollout('statefulset/peers');
      return { parallel: all.filter(isReady).length === 3 };
    },
  },
  'data-is-yours': {
    needs: 'db.yaml',
    async perform(bench) {
      for (const member of MEMBERS) await bench.write(member, 'good');
      await bench.write('db-1', 'ruined');
      await replaceMember(bench, 'db-1');
      return {
        ruined: (await bench.read('db-0')) === 'good' && (await bench.read('db-1')) === 'ruined',
      };
    },
  },
  'never-twice': {
    needs: 'db.yaml',
    async perform(bench) {
      const before = await bench.pod('db-1');
      const node = before.spec?.nodeName ?? '';
      await bench.turnOff(node);
      await bench.deletePodAndOutwait('db-1');
      const meanwhile = await bench.showPods('db');
      await bench.heal(node);
      await bench.rollout('statefulset/db');
      return {
        waits: meanwhile.some(
          (pod) => uidOf(pod) === uidOf(before) && pod.metadata.deletionTimestamp !== undefined,
        ),
        replaced: uidOf(await bench.pod('db-1')) !== uidOf(before),
      };
    },
  },
  'fixed-fields': {
    needs: 'db.yaml',
    async perform(bench) {
      const size = '/spec/resources/requests/storage';
      const ofTemplate = `/spec/volumeClaimTemplates/0${size}`;
      return {
        refused: !(await bench.enlarge('statefulset/db', ofTemplate, 'db-larger.yaml')),
        claimAsks: await bench.enlarge('pvc/data-db-0', size, 'pvc-larger.yaml'),
      };
    },
  },
  'claims-remain': {
    needs: 'db.yaml',
    async perform(bench) {
      await bench.write('db-0', 'still here');
      await bench.deleteSet('db');
      const pods = await bench.showPods('db');
      const claims = await bench.showClaims('db');
      await bench.apply('db.yaml');
      await bench.rollout('statefulset/db');
      const note = await bench.read('db-0');
      await bench.deleteSet('db');
      const left = await bench.showClaims('db');
      await bench.deleteClaimsOf('db');
      return {
        podsGo: pods.length === 0,
        claimsStay: isSame(claims.map(nameOf), CLAIMS),
        inherited: note === 'still here',
        cleared: (await bench.showClaims('db')).length === 0 && isSame(left.map(nameOf), CLAIMS),
      };
    },
  },
};
