// Manifests for Flux may have a variable where a number or a quantity belongs. With -f nothing says
// what its value is.
import {
  isJsonObject,
  memberOf,
  type Json,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { parseYaml } from '../../../core/api/meta/parse-yaml.ts';
import { applicationOf } from '../plan/application.ts';
import { identityOf, kindAndNameOf } from '../plan/object-names.ts';
import { withoutUnreadableFields } from '../plan/repository/unknown-values.ts';
import type { ManifestSource } from '../render/application-source.ts';
import type { ApplicationSources } from '../render/resolve-sources.ts';

const VARIABLE = /^\$\{\w+(?::?[-=]([\w.-]*))?\}$/;

/**
 * Resolves the variables that make an object invalid. Each gets its default or the value from the
 * other version, or else its field is dropped.
 */
export function withoutVariables(
  sources: ApplicationSources,
  onChange: (object: string) => void,
): ApplicationSources {
  const { current, previous } = sources;
  if (current.kind !== 'manifests' || previous?.kind === 'chart') return sources;
  const settled = (source: ManifestSource, other: ManifestSource | undefined) => {
    const { malformed } = applicationOf(source.objects);
    if (malformed.size === 0) return source;
    const others = new Map(other?.objects.map((object) => [identityOf(object), object]));
    const objects = source.objects.map((object) => {
      if (!malformed.has(object)) return object;
      const own = object as unknown as Json;
      const opposite = others.get(identityOf(object)) as unknown as Json;
      return filled(own ?? null, opposite, () =>
        onChange(kindAndNameOf(object)),
      ) as unknown as KubernetesObject;
    });
    const unknown = [{ name: 'a variable', placeholder: '${' }];
    const application = { id: '', name: '', deployer: 'flux', objects, unknown } as const;
    return { ...source, objects: withoutUnreadableFields(application).objects };
  };
  return {
    current: settled(current, previous),
    ...(previous && { previous: settled(previous, current) }),
  };
}

function filled(value: Json, opposite: Json | undefined, onVariable: () => void): Json {
  if (Array.isArray(value)) {
    const items = Array.isArray(opposite) ? opposite : [];
    return value.map((item, index) => filled(item, items[index], onVariable));
  }
  if (isJsonObject(value)) {
    const members = isJsonObject(opposite) ? opposite : {};
    return Object.fromEntries(
      Object.entries(value).map(([name, one]) => [
        name,
        filled(one, memberOf(members, name), onVariable),
      ]),
    );
  }
  const match = typeof value === 'string' ? VARIABLE.exec(value) : null;
  if (!match) return value;
  onVariable();
  if (match[1] !== undefined)
    return /^\d+$|^(true|false)$/.test(match[1]) ? parseYaml(match[1]).value : match[1];
  const isKnown =
    opposite !== undefined && !(typeof opposite === 'string' && opposite.includes('${'));
  return isKnown ? opposite : value;
}
