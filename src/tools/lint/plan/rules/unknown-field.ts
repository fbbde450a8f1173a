// Reports fields and kinds that the built-in API groups do not have.
import { isBuiltIn } from '../../../../core/api/meta/built-in.ts';
import { pathText, type ValuePath } from '../../../../core/api/meta/decode-context.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { otherResources } from '../../../../core/api/other-resources.ts';
import { groupVersion } from '../../../../core/api/resource-definition.ts';
import { builtinResources } from '../../../../core/api/resources.ts';
import { similarKind } from '../../../../core/api/unserved-kind.ts';
import { isHook, unknownFieldsOf } from '../application.ts';
import type { Rule } from '../change.ts';
import { kubectlDeployer } from '../effect/kubectl.ts';
import type { Problem } from '../finding.ts';
import { suggestedField } from '../meant-field.ts';

interface FieldMistake {
  readonly path: ValuePath;
  readonly message: string;
  readonly how: string;
  /** A known field or kind was clearly meant, so this is not a feature of a newer Kubernetes. */
  readonly isCertain: boolean;
  /** The mistake causes a failure or costs data even with a deployer that drops unknown fields. */
  readonly isSerious: boolean;
}

const RESOURCES = [...builtinResources, ...otherResources];
const OF_STORAGE =
  /(^|\.)(volume(s|Mounts|Devices|ClaimTemplates|Name)|persistentVolume\w+|claimName|storageClassName|mountPath|subPath(Expr)?)$/;
/** SOPS and kustomize remove these before the object is applied. */
const OF_TOOLS = /^sops$|(^|\.)\$/;

export const unknownField: Rule = ({ after, applied, deployer, renders }) => {
  // The rule is skipped for `ordinal plan`, whose dry run asks the real API server, which knows its
  // own fields.
  if (renders.live) return [];
  return [...after.manifests].flatMap(([identity, object]) => {
    const mistakes = slipsIn(object);
    const old = mistakes.length > 0 && applied.manifests.get(identity);
    const standing = new Set(old ? slipsIn(old).map(keyOf) : []);
    return mistakes.map((mistake): Problem => {
      const { path, message, how, isCertain, isSerious } = mistake;
      const isUnchanged = standing.has(keyOf(mistake));
      const breaks = isCertain && (isSerious || deployer === kubectlDeployer);
      const severity = breaks && !isUnchanged && !isHook(object) ? 'error' : 'warning';
      return { severity, object, path, message, steps: [{ how }], isUnchanged };
    });
  });
};

/** Ignores list indexes, so that inserting an item does not make later items' mistakes look new. */
const keyOf = ({ path }: FieldMistake) => path.filter((key) => typeof key === 'string').join('.');

function slipsIn(object: KubernetesObject): FieldMistake[] {
  if (!isBuiltIn(object)) return [];
  const served = RESOURCES.filter((definition) => groupVersion(definition) === object.apiVersion);
  const resource = served.find(({ kind }) => kind === object.kind);
  if (!resource)
    return kindSlips(
      object,
      served.map(({ kind }) => kind),
    );
  // Skip other API versions of a kind, such as autoscaling/v1. They were decoded with the schema of
  // the usual version.
  if (resource.model !== object.kind) return [];
  return unknownFieldsOf(object)
    .filter((path) => !OF_TOOLS.test(pathText(path)) && valueAt(object, path) !== null)
    .map((path) => fieldSlip(object, path));
}

const valueAt = (object: unknown, path: ValuePath) =>
  path.reduce((value, key) => (value as Record<string, unknown>)[key], object);

function fieldSlip({ kind }: KubernetesObject, path: ValuePath): FieldMistake {
  const meant = suggestedField(kind, path);
  return {
    path,
    message: `The unknown field "${pathText(path)}" has no effect: Kubernetes drops it, or rejects the ${kind} if validation is strict, as with kubectl.`,
    how:
      meant === undefined
        ? 'Remove or correct it, unless it comes from a newer version of Kubernetes.'
        : `Check its spelling and its indentation. Did you mean ${meant}?`,
    isCertain: meant !== undefined,
    isSerious: OF_STORAGE.test(meant ?? ''),
  };
}

function kindSlips(object: KubernetesObject, served: readonly string[]): FieldMistake[] {
  const { apiVersion, kind } = object;
  // The manifests cannot show whether the cluster has an add-on's API, or an alpha or beta version,
  // so those are not reported.
  if (served.length === 0 && /\.|alpha|beta/.test(apiVersion)) return [];
  const meant = similarKind(object, served);
  const mistake = {
    path: [meant?.kind === kind ? 'apiVersion' : 'kind'],
    message: `The kind ${kind} is unknown in ${apiVersion}, and a cluster that lacks it rejects the object.`,
    how: meant
      ? `Did you mean ${meant.kind} in ${meant.apiVersion}?`
      : 'Correct it, unless it comes from a newer version of Kubernetes.',
    isCertain: meant !== undefined && (served.length > 0 || /(^|\/)v1$/i.test(apiVersion)),
    isSerious: true,
  };
  return [mistake];
}
