// A set on a simulated cluster, and `expand` on it with the faults of the backup's simulation.
import type { PersistentVolumeClaim } from '../../../src/core/api/generated/types.ts';
import { nameOf, uidOf, type KubernetesObject } from '../../../src/core/api/meta/object.ts';
import type { AnySet } from '../../../src/core/api/ordinal/any-set.ts';
import { systemClock } from '../../../src/core/base/clock.ts';
import { expand } from '../../../src/tools/expand/expand.ts';
import type { ExpandRequest } from '../../../src/tools/expand/plan/expansion.ts';
import type { ExpandResult } from '../../../src/tools/expand/plan/outcome.ts';
import {
  addressOf,
  CLAIM_SPEC,
  play,
  setOf,
  type Faults,
  type SetShape,
  type SmallApplication,
} from '../backup/small-application.ts';

export const RECORD = addressOf('ConfigMap', 'ordinal-expand-db');
export const CLASS = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'local' },
};
export const sized = (storage: string) => ({ ...CLAIM_SPEC, resources: { requests: { storage } } });

export class ExpandingSet {
  readonly app: SmallApplication;
  result: ExpandResult | undefined;

  constructor(app: SmallApplication) {
    this.app = app;
  }

  /** Applies on the server, as Helm 4 does. A conflict with another manager throws. */
  async apply(shape: SetShape, metadata: object = {}): Promise<void> {
    const plain = setOf(shape);
    const set = { ...plain, metadata: { ...plain.metadata, ...metadata } };
    await this.applyObject(set, `apis/${set.apiVersion}`);
    this.app.set = set;
  }

  async applyObject(object: KubernetesObject, api = 'api/v1'): Promise<void> {
    await this.app.site.client.transport.request({
      method: 'PATCH',
      path: `/${api}/namespaces/default/${object.kind.toLowerCase()}s/${nameOf(object)}`,
      body: object,
      contentType: 'application/apply-patch+yaml',
      query: { fieldManager: 'helm' },
    });
    await this.app.settle();
  }

  /** `ok:`, `killed`, or `refused:` with the error. `result` has the problems of an `ok`. */
  expand(request: Partial<ExpandRequest & { isDryRun: boolean }> = {}, faults?: Faults) {
    const { kind } = this.app.set;
    const wanted = { kind, namespace: 'default', name: 'db', size: '2Gi', ...request };
    this.result = undefined;
    return this.app.run(async ({ cluster: { client }, work }) => {
      const options = { client, clock: systemClock, timeoutMs: 300_000, report: () => {}, ...work };
      this.result = await expand(wanted as ExpandRequest, {
        ...options,
        isDryRun: request.isDryRun,
      });
    }, faults);
  }

  set = async () => (await this.app.site.get(this.app.set)) as AnySet | undefined;
  claims = () =>
    this.app.site.list('v1', 'PersistentVolumeClaim') as Promise<PersistentVolumeClaim[]>;

  /** The capacity of each PVC, and then the size in each claim template. */
  async sizes(): Promise<string> {
    const ofClaims = (await this.claims()).map(({ status }) => status?.capacity?.['storage']);
    const templates = (await this.set())?.spec?.volumeClaimTemplates ?? [];
    const ofSet = templates.map(({ spec }) => spec?.resources?.requests?.['storage']);
    return `${ofClaims.join(' ')} / ${ofSet.join(' ')}`;
  }

  /** The pods and PVCs that are not being deleted. */
  async survivors(): Promise<string[]> {
    const objects = [...(await this.claims()), ...(await this.app.site.list('v1', 'Pod'))];
    return objects.filter(({ metadata }) => !metadata.deletionTimestamp).map(uidOf);
  }
}

export const managersOf = (object: KubernetesObject | undefined) =>
  object?.metadata.managedFields
    ?.filter(({ subresource }) => subresource !== 'status')
    .map(({ manager, operation, fieldsV1 }) => ({ manager, operation, fieldsV1 }));

export function withExpandingSet(story: (db: ExpandingSet) => Promise<void>): Promise<void> {
  return play(async (app) => {
    await app.site.patch(CLASS, { allowVolumeExpansion: true });
    await story(new ExpandingSet(app));
  });
}
