// One version of an application, as `check`, `lint` and `plan` take it: local and complete, so that
// it can be installed or rendered any number of times.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../core/base/errors.ts';

export interface ManifestSource {
  readonly kind: 'manifests';
  readonly objects: readonly KubernetesObject[];
  /** The namespace for objects that specify none. */
  readonly namespace: string;
}

/** The capabilities of the cluster for which a chart is rendered. */
export interface Capabilities {
  readonly kubeVersion?: string | undefined;
  /** Besides those of Kubernetes. Each may be a list with commas. */
  readonly apiVersions?: readonly string[] | undefined;
}

export interface ChartSource extends Capabilities {
  readonly kind: 'chart';
  /** A local folder or archive, with its dependencies. */
  readonly chart: string;
  readonly release: string;
  readonly namespace: string;
  /** The values files: paths of regular files, or URLs that helm reads itself. */
  readonly values: readonly string[];
  readonly set: readonly string[];
  readonly setString?: readonly string[];
  /** The arguments of `--set-file`, with absolute paths of regular files. */
  readonly setFile?: readonly string[];
  /** The chart was pulled from a registry on this machine that has no TLS. */
  readonly usesPlainHttp?: boolean;
  /** Changes the rendered manifests, as a post-renderer of Helm does. */
  readonly postRender?: ((manifests: string) => string) | undefined;
}

export type ApplicationSource = ManifestSource | ChartSource;

export interface ProcessContext {
  readonly environment: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
}

export interface ProcessContextWithFolder extends ProcessContext {
  /** Where files are kept for as long as the sources are used. The caller deletes it. */
  readonly folder: string;
}

export function inputError(message: string, action?: string): OrdinalError {
  return new OrdinalError('ORD_CHECK_INPUT', message, action === undefined ? {} : { action });
}

/**
 * An error in the application's files, which no tool could deploy. Any other error only means that
 * we could not render them.
 */
export class BuildError extends OrdinalError {}

export const buildError = (message: string, action?: string) =>
  new BuildError('ORD_CHECK_INPUT', message, action === undefined ? {} : { action });

const INSTALL = 'install it, or pass rendered manifests with -f';

export class HelmMissing extends OrdinalError {
  constructor() {
    super('ORD_CHECK_INPUT', '--chart needs helm, which is not on the PATH', { action: INSTALL });
  }
}

export function notInstalled(need: string): OrdinalError {
  return inputError(`${need}, which is not on the PATH`, INSTALL);
}
