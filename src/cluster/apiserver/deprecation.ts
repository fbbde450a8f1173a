// What every answer about a version says that is deprecated (API-114).
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';

/** One text or none. */
export function deprecationOf(resource: ResourceDefinition | undefined): string[] {
  const text = resource?.custom ? resource.custom.deprecation : resource?.deprecation;
  return text === undefined ? [] : [text];
}
