// Helm as a deployer. test/third-party/helm compares these predictions with the real Helm 3 and 4.
import { hookEventsOf } from '../../../../core/api/helm-hooks.ts';
import {
  HELM_RELEASE_NAME,
  HELM_RELEASE_NAMESPACE,
} from '../../../../core/api/meta/helm-release.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { HELM_KEEP, helmKeepsOnUpgrade } from '../../../owners/plan/deployers.ts';
import { definedKindOf, groupKindOf, identityOf } from '../object-names.ts';
import { withMetadata, type ClusterModel } from './cluster-model.ts';
import type { Deployer, ApplicationVersion } from './deployer.ts';
import { appliesHooks, canRollBackKeptObjects, type HelmVersion } from './helm-versions.ts';
import { runHookScript } from './hook-script.ts';

export interface HelmRelease {
  readonly name: string;
  readonly namespace: string;
  readonly helmVersion: HelmVersion;
  /** Helm adopts objects that exist, as with `--take-ownership`. */
  readonly takesOwnership?: boolean;
  /** As with `--no-hooks`. */
  readonly skipsHooks?: boolean;
}

const ownershipOf = ({ name, namespace }: HelmRelease) => ({
  labels: { 'app.kubernetes.io/managed-by': 'Helm' },
  annotations: { [HELM_RELEASE_NAME]: name, [HELM_RELEASE_NAMESPACE]: namespace },
});

export function helmDeployer(release: HelmRelease): Deployer {
  return {
    name: 'Helm',
    keepingAnnotations: HELM_KEEP,
    keeps: helmKeepsOnUpgrade,
    ownership: ownershipOf(release),
    install(cluster, version) {
      for (const crd of version.crds) cluster.apply(crd);
      runHooks('pre-install', { cluster, release, to: version });
      for (const object of managedOf(version).values()) cluster.apply(owned(object, release));
      runHooks('post-install', { cluster, release, to: version });
    },
    upgrade(cluster, from, to) {
      const run = { cluster, release, to };
      refuseUndefinedKinds(run, from);
      if (!release.takesOwnership) refuseForeignObjects(run, from);
      if (cluster.hasFailed) return from;
      change('upgrade', run, from);
      return to;
    },
    rollBack(cluster, from, to) {
      const run = { cluster, release, to };
      refuseUndefinedKinds(run, from);
      if (!cluster.hasFailed) change('rollback', run, from);
    },
  };
}

interface Run {
  readonly cluster: ClusterModel;
  readonly release: HelmRelease;
  readonly to: ApplicationVersion;
}

/** The objects of the release. Hooks and `crds/` are not among them. */
const managedOf = ({ application }: ApplicationVersion) =>
  new Map([...application.objects].filter(([, object]) => hookEventsOf(object).length === 0));

function owned(object: KubernetesObject, release: HelmRelease): KubernetesObject {
  const { labels, annotations } = ownershipOf(release);
  return withMetadata(object, {
    labels: { ...object.metadata.labels, ...labels },
    annotations: { ...object.metadata.annotations, ...annotations },
  });
}

/** Helm resolves all kinds before it applies anything, and never installs `crds/` in an upgrade. */
function refuseUndefinedKinds({ cluster, to }: Run, from: ApplicationVersion): void {
  const missing = new Map(
    [from, to]
      .flatMap(({ application, crds }) => [...application.objects.values(), ...crds])
      .filter((object) => definedKindOf(object) !== undefined && !cluster.find(object))
      .map((definition) => [definedKindOf(definition), definition]),
  );
  if (missing.size === 0) return;
  for (const object of new Map([...managedOf(from), ...managedOf(to)]).values()) {
    const definition = missing.get(groupKindOf(object));
    if (definition) cluster.refuse({ is: 'undefined-kind', object, definition });
  }
}

function refuseForeignObjects({ cluster, release, to }: Run, from: ApplicationVersion): void {
  const old = managedOf(from);
  const { labels, annotations } = ownershipOf(release);
  const hasAll = (wanted: object, present: Readonly<Record<string, string>> = {}) =>
    Object.entries(wanted).every(([key, value]) => present[key] === value);
  for (const [identity, object] of managedOf(to)) {
    const found = old.has(identity) ? undefined : cluster.find(object)?.metadata;
    if (found && !(hasAll(labels, found.labels) && hasAll(annotations, found.annotations))) {
      cluster.refuse({ is: 'foreign', object });
    }
  }
}

function change(operation: 'upgrade' | 'rollback', run: Run, from: ApplicationVersion): void {
  const { cluster, release, to } = run;
  const old = managedOf(from);
  const next = managedOf(to);
  const adopts = operation === 'upgrade' || canRollBackKeptObjects(release.helmVersion);
  runHooks(`pre-${operation}`, run, old);
  if (cluster.hasFailed) return;
  for (const [identity, object] of next) {
    if (!adopts && !old.has(identity) && cluster.find(object)) {
      cluster.refuse({ is: 'exists', object });
      if (cluster.hasFailed) return;
    }
    // A rejected update does not keep Helm from applying the other objects.
    cluster.apply(owned(object, release), old.get(identity));
  }
  if (cluster.hasFailed) return;
  for (const [identity, object] of old) {
    const stored = next.has(identity) ? undefined : cluster.find(object);
    if (stored && !helmKeepsOnUpgrade(stored)) cluster.delete(object, { is: 'removed' });
  }
  runHooks(`post-${operation}`, run, old);
}

export function deletionPoliciesOf(hook: KubernetesObject): string[] {
  // Helm never deletes a hook that is a CRD.
  if (hook.kind === 'CustomResourceDefinition') return [];
  const text = hook.metadata.annotations?.['helm.sh/hook-delete-policy'] ?? 'before-hook-creation';
  return text.split(',').map((policy) => policy.trim().toLowerCase());
}

/**
 * Simulates the hooks of an event, which are assumed to succeed. Helm deletes hooks even if they
 * have `helm.sh/resource-policy: keep`.
 */
function runHooks(
  event: string,
  { cluster, release, to }: Run,
  old?: ReadonlyMap<string, KubernetesObject>,
): void {
  if (release.skipsHooks) return;
  const weightOf = ({ metadata }: KubernetesObject) =>
    Number(metadata.annotations?.['helm.sh/hook-weight']) || 0;
  const hooks = [...to.application.objects.values()]
    .filter((object) => hookEventsOf(object).includes(event))
    .sort((left, right) => weightOf(left) - weightOf(right) || byName(left, right));
  const deleteBy = (policy: string, hook: KubernetesObject) => {
    if (deletionPoliciesOf(hook).includes(policy)) cluster.delete(hook, { is: 'hook' });
  };
  for (const hook of hooks) {
    deleteBy('before-hook-creation', hook);
    const isInTheWay = !appliesHooks(release.helmVersion) && cluster.find(hook) !== undefined;
    if (isInTheWay) cluster.refuse({ is: 'exists', object: hook });
    // Applying a hook over a release object removes the old manifest's fields, such as a keep
    // annotation.
    else if (nameOf(hook) !== '') cluster.apply(hook, old?.get(identityOf(hook)));
    if (cluster.hasFailed) return;
    if (!event.endsWith('-install')) runHookScript(hook, to.application, cluster);
  }
  for (const hook of hooks) deleteBy('hook-succeeded', hook);
}

const byName = (left: KubernetesObject, right: KubernetesObject) =>
  Number(nameOf(left) > nameOf(right)) - Number(nameOf(left) < nameOf(right));
