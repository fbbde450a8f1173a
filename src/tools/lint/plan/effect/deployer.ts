// A program that brings a cluster from one version of an application to another.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { Application } from '../application.ts';
import type { ClusterModel } from './cluster-model.ts';

export interface ApplicationVersion {
  readonly application: Application;
  /** The CRDs in the `crds/` folders of a chart. */
  readonly crds: readonly KubernetesObject[];
}

export interface Deployer {
  /** For sentences such as "Helm deletes it". */
  readonly name: string;
  /** The annotations that keep an object when it leaves the application. */
  readonly keepingAnnotations: Readonly<Record<string, string>>;
  keeps(object: KubernetesObject): boolean;
  /** The labels and annotations that an existing object needs before the deployer adopts it. */
  readonly ownership?: Record<'labels' | 'annotations', Readonly<Record<string, string>>>;
  install(cluster: ClusterModel, version: ApplicationVersion): void;
  /** Returns the version that the deployer has on record afterwards, even if it has failed. */
  upgrade(
    cluster: ClusterModel,
    from: ApplicationVersion,
    to: ApplicationVersion,
  ): ApplicationVersion;
  rollBack(cluster: ClusterModel, from: ApplicationVersion, to: ApplicationVersion): void;
}
