// The operations that experiments use. Each is reported with its equivalent command and output.
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../../core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../core/api/meta/object.ts';
import { isInvalid } from '../../core/api/meta/status-error.ts';
import { events, pods } from '../../core/api/resources.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { textTable } from '../../core/base/pure/text-table.ts';
import { parseTime } from '../../core/base/pure/time.ts';
import { scaleObject } from '../../core/client/scale-object.ts';
import { isReady } from '../../core/workload/plan/pod-state.ts';
import { explanationText } from '../explain/explanation-text.ts';
import { plainKubectl, type Command } from '../explain/plan/command.ts';
import type { ClusterEvent } from '../explain/plan/events/cluster-event.ts';
import { why } from '../explain/why.ts';
import type { LessonJournal } from './journal.ts';
import {
  NAMESPACE as namespace,
  NOTE_FILE,
  workloadIn,
  type LessonObjects,
} from './lesson-objects.ts';
import { LARGER_SIZE, type ManifestName } from './manifests.ts';

export interface LessonCommand extends Command {
  /** For a reader without kubectl, where `ordinal` does not take the same arguments. */
  readonly instead?: { readonly args: readonly string[]; readonly comment: string };
}

export type LessonEvent =
  /** A command for the lesson's cluster, to be run in the folder with its manifests. */
  | { readonly type: 'command'; readonly command: LessonCommand }
  /** The last command's output, or a summary of it. */
  | { readonly type: 'output'; readonly lines: readonly string[] }
  | { readonly type: 'happening'; readonly happening: ClusterEvent };

/** An extra wait after a pod's grace period, to show that the pod is not merely late. */
const OUTWAIT_MS = 1000;

export class ExperimentOperations {
  readonly #stage: LessonObjects;
  readonly #journal: LessonJournal;
  readonly #report: (event: LessonEvent) => void;

  constructor(stage: LessonObjects, journal: LessonJournal, report: (event: LessonEvent) => void) {
    this.#stage = stage;
    this.#journal = journal;
    this.#report = report;
  }

  async apply(file: ManifestName): Promise<void> {
    this.#kubectl('apply', '-f', file);
    await this.#stage.apply(file);
  }

  /** Applies a manifest, and waits for its workload. */
  async start(file: ManifestName): Promise<void> {
    await this.apply(file);
    await this.rollout(workloadIn(file));
  }

  /** Waits for the rollout of `target`, such as `statefulset/db`, and returns its pods. */
  async rollout(target: string): Promise<Pod[]> {
    const ofOtherKind = { args: ['get', target, '-w'], comment: 'until all pods are ready' };
    this.#kubectlOr(['rollout', 'status', target], ofOtherKind);
    const settled = await this.#stage.settled(target);
    await this.catchUp();
    return settled;
  }

  async scale(target: string, replicas: number): Promise<void> {
    this.#kubectl('scale', target, `--replicas=${replicas}`);
    const { objects, name } = this.#stage.find(target);
    await scaleObject(objects, name, replicas);
  }

  async setNewVersion(set: string): Promise<void> {
    const { objects, name } = this.#stage.find(`statefulset/${set}`);
    const { spec } = (await objects.get(name)) as StatefulSet;
    const old = spec?.template.spec?.containers[0]?.env?.find(
      (variable) => variable.name === 'VERSION',
    );
    const value = String((Number(old?.value) || 1) + 1);
    this.#kubectlOr(['set', 'env', `statefulset/${set}`, `VERSION=${value}`], {
      args: ['apply', '-f', `${set}.yaml`],
      comment: `with the variable VERSION=${value} in that file`,
    });
    const containers = [{ name: 'main', env: [{ name: 'VERSION', value }] }];
    await objects.patch(name, {
      type: 'strategic',
      body: { spec: { template: { spec: { containers } } } },
    });
  }

  /** Patches the size at `path`, as `file` would. Returns false if the patch is rejected. */
  async enlarge(target: string, path: string, file: ManifestName): Promise<boolean> {
    const body = [{ op: 'replace', path, value: LARGER_SIZE }];
    this.#kubectlOr(['patch', target, '--type=json', '-p', JSON.stringify(body)], {
      args: ['apply', '-f', file],
      comment: `${target} with ${LARGER_SIZE}`,
    });
    const { objects, name } = this.#stage.find(target);
    try {
      await objects.patch(name, { type: 'json', body });
      this.#print([`${target} patched`]);
      return true;
    } catch (error) {
      if (!isInvalid(error)) throw error;
      this.#print([errorMessage(error)]);
      return false;
    }
  }

  async deletePod(name: string): Promise<void> {
    this.#kubectl('delete', 'pod', name);
    await this.#deleteAll([await this.pod(name)]);
  }

  async deletePodsOf(app: string): Promise<void> {
    this.#kubectl('delete', 'pod', '-l', `app=${app}`);
    await this.#deleteAll(await this.#stage.pods(app));
  }

  /** Resolves after the pod's grace period, whether or not the pod is gone. */
  async deletePodAndOutwait(name: string): Promise<void> {
    this.#kubectl('delete', 'pod', name, '--wait=false');
    const { metadata } = (await this.#pods.delete({ name, namespace })) as Pod;
    const endMs = (parseTime(metadata.deletionTimestamp) ?? 0) + OUTWAIT_MS;
    await this.#stage.until(
      `the grace period of ${name} is over`,
      () => this.#stage.clock.now() > endMs,
    );
    await this.catchUp();
  }

  /** Resolves when its pods are gone. */
  async deleteSet(name: string): Promise<void> {
    this.#kubectl('delete', `statefulset/${name}`);
    await this.#stage.delete(`statefulset/${name}`);
    this.#kubectlOr(['wait', '--for=delete', 'pod', '-l', `app=${name}`], {
      args: ['get', 'pods', '-l', `app=${name}`],
      comment: 'until it lists none',
    });
    await this.#stage.untilNoPods(name);
    await this.catchUp();
  }

  async deleteClaimsOf(app: string): Promise<void> {
    this.#kubectl('delete', 'pvc', '-l', `app=${app}`);
    await this.#stage.deleteClaims(app);
  }

  /**
   * Writes a note into a pod's volume. `where` is the name of a pod, or `deployment/NAME` for a
   * Deployment's only pod.
   */
  async write(where: string, text: string): Promise<void> {
    await this.#stage.assertOwnVolume(await this.#podOf(where));
    const { isDone, said } = await this.#exec(where, ['sh', '-c', `echo ${text} >${NOTE_FILE}`]);
    if (!isDone) throw new Error(`${where} could not write its note: ${said}`);
  }

  /** Reads the note in a pod. Returns undefined if there is no note. */
  async read(where: string): Promise<string | undefined> {
    const { isDone, said } = await this.#exec(where, ['cat', NOTE_FILE]);
    // Errors of a plain process show the volume's host path, which is replaced by the mount path.
    this.#print([isDone ? said : said.replace(/\/.*(?=\/note\b)/, '/data')]);
    return isDone ? said : undefined;
  }

  /** Waits for the name to resolve to the address, because DNS lags slightly behind the pod. */
  async finds(pod: string, host: string, address: string): Promise<boolean> {
    const command = ['getent', 'hosts', host];
    this.#kubectl('exec', pod, '--', ...command);
    let said = '';
    const isFound = () => said.split(/\s/, 1)[0] === address;
    await this.#stage.until(`${pod} finds ${host}`, async () => {
      ({ said } = await this.#stage.exec(pod, command));
      return isFound();
    });
    this.#print([said]);
    return isFound();
  }

  async showPods(app: string): Promise<Pod[]> {
    this.#kubectl('get', 'pods', '-l', `app=${app}`);
    const found = await this.#stage.pods(app);
    const state = (pod: Pod) => (isTerminating(pod) ? 'Terminating' : pod.status?.phase);
    const rows = found.map((pod) => [nameOf(pod), isReady(pod) ? '1/1' : '0/1', state(pod)]);
    this.#printTable(['NAME', 'READY', 'STATUS'], rows);
    return found;
  }

  async showClaims(app: string): Promise<PersistentVolumeClaim[]> {
    this.#kubectl('get', 'pvc', '-l', `app=${app}`);
    const found = await this.#stage.claims(app);
    this.#printTable(
      ['NAME', 'VOLUME'],
      found.map((claim) => [nameOf(claim), claim.spec?.volumeName]),
    );
    return found;
  }

  async showWhy(set: string): Promise<void> {
    this.#ordinal('why', `statefulset/${set}`);
    const { clock, cluster } = this.#stage;
    const explained = await why(cluster.client, {
      clock,
      namespace,
      object: { kind: 'StatefulSet', name: set },
      // The lesson does not wait for the first minutes of a pod to pass.
      isOverdue: true,
    });
    this.#print(explanationText(explained, clock.now()).trimEnd().split('\n'));
  }

  async turnOff(node: string): Promise<void> {
    this.#ordinal('break', `node/${node}`, '--stop');
    await this.#stage.cluster.turnOff(node);
  }

  async heal(node: string): Promise<void> {
    this.#ordinal('heal', `node/${node}`);
    await this.#stage.cluster.heal(node);
  }

  async untilProbeFails(name: string): Promise<void> {
    await this.#stage.until(`the probe of ${name} has failed`, async () => {
      const pod = (await this.#stage.pods()).find((candidate) => nameOf(candidate) === name);
      const fieldSelector = `involvedObject.uid=${pod ? uidOf(pod) : 'none'},reason=Unhealthy`;
      const { items } = await this.#stage.cluster.client
        .resource(events)
        .list({ namespace, fieldSelector });
      return items.length > 0;
    });
    await this.catchUp();
  }

  pod(name: string): Promise<Pod> {
    return this.#pods.get({ name, namespace });
  }

  /** What has happened to pods in this experiment: `db-2 Stopping`, `db-2 Gone`, … */
  sequence(...reasons: readonly string[]): string[] {
    return this.#journal.sequence(reasons);
  }

  /** Resolves when all that has happened to pods is reported. */
  async catchUp(): Promise<void> {
    await this.#stage.until('all events are reported', async () =>
      this.#journal.hasCaughtUp(await this.#stage.pods()),
    );
  }

  get #pods() {
    return this.#stage.cluster.client.resource(pods);
  }

  async #deleteAll(doomed: readonly Pod[]): Promise<void> {
    for (const pod of doomed) await this.#pods.delete({ name: nameOf(pod), namespace });
    const uids = new Set(doomed.map(uidOf));
    await this.#stage.until(`${doomed.map(nameOf).join(', ')} is gone`, async () =>
      (await this.#stage.pods()).every((pod) => !uids.has(uidOf(pod))),
    );
  }

  async #exec(where: string, command: readonly string[]) {
    this.#kubectl('exec', where, '--', ...command);
    return this.#stage.exec(nameOf(await this.#podOf(where)), command);
  }

  async #podOf(where: string): Promise<Pod> {
    const [, app] = where.split('/');
    const [only] = app === undefined ? [] : await this.#stage.pods(app);
    return only ?? (await this.pod(where));
  }

  #kubectl(...args: readonly string[]): void {
    this.#report({ type: 'command', command: plainKubectl(...args) });
  }

  #kubectlOr(args: readonly string[], instead: NonNullable<LessonCommand['instead']>): void {
    this.#report({ type: 'command', command: { ...plainKubectl(...args), instead } });
  }

  #ordinal(...args: readonly string[]): void {
    this.#report({ type: 'command', command: { program: 'ordinal', args } });
  }

  #print(lines: readonly string[]): void {
    this.#report({ type: 'output', lines });
  }

  #printTable(head: readonly string[], rows: readonly (readonly (string | undefined)[])[]): void {
    const cells = rows.map((row) => row.map((cell = '') => cell));
    const lines = textTable([head, ...cells])
      .trimEnd()
      .split('\n');
    this.#print(rows.length === 0 ? ['No resources found'] : lines);
  }
}
